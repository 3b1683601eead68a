import { expect, it } from 'vitest'
import { rowsInCall } from '../../../console/watch/watched-rows.js'

const KEYS = { partitionKey: 'pk', sortKey: 'sk' }
const key = { pk: { S: 'OUTBOX#Order#1' }, sk: { S: 'event-1' } }
const row = { partition: 'OUTBOX#Order#1', sort: 'event-1' }
const order = { pk: { S: 'ORDER#1' }, sk: { S: 'ORDER' }, copy: { M: key } }

it.each([
  ['TransactWriteItems', { TransactItems: [{ Put: { Item: order } }, { Put: { Item: key } }] }, true],
  ['PutItem', { TableName: 'orders', Item: { ...key, obDetail: { S: '{}' } } }, true],
  ['UpdateItem', { Key: key, ExpressionAttributeValues: { ':owner': { S: 'OUTBOX#' } } }, false],
  ['BatchWriteItem', { RequestItems: { orders: [{ DeleteRequest: { Key: key } }] } }, false],
  ['BatchGetItem', { RequestItems: { orders: { Keys: [key], ConsistentRead: true } } }, false],
  [
    'BatchExecuteStatement',
    {
      Statements: [
        {
          Statement: 'UPDATE "t" SET obStatus=? WHERE "pk"=? AND "sk"=?',
          Parameters: [{ S: 'DEAD' }, key.pk, key.sk],
        },
      ],
    },
    false,
  ],
  [
    'ExecuteStatement with literal keys',
    { Statement: `DELETE FROM "t" WHERE pk='${key.pk.S}' AND sk='${key.sk.S}'` },
    false,
  ],
  [
    'ExecuteStatement with the sort key first',
    { Statement: `DELETE FROM t WHERE sk=? AND pk='${key.pk.S}'`, Parameters: [key.sk] },
    false,
  ],
])('finds exactly the outbox rows in a call of %s', (_, input, isPut) => {
  expect(rowsInCall(input, KEYS)).toEqual([{ key: row, item: isPut ? expect.any(Object) : undefined }])
})

it('finds the outbox rows in a call to a table without a sort key', () => {
  const alone = { id: { S: 'OUTBOX#Order#1#event-1' } }
  expect(rowsInCall({ Item: alone }, { partitionKey: 'id' })).toEqual([
    { key: { partition: 'OUTBOX#Order#1#event-1' }, item: expect.any(Object) },
  ])
})
