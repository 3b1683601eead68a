// Each case is the body of a unit of work in a local function, and has a table of its own.

import { CreateTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { App } from 'aws-cdk-lib'
import { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { addGuideStack, pageFunction } from '../patterns/guide-stack.js'

const HINT = 'HINT_READ_AFTER_WRITE'

const PUT = `tx.put({ TableName, Item: { ...Key, owner: 'ada' } })`
const PUT_LINE = `tx.put({ TableName, Item: { pk: 'secret', sk: 'LINE#9' } })`
const UPDATE = `tx.update({ TableName, Key, UpdateExpression: 'ADD n :n', ExpressionAttributeValues: { ':n': 1 } })`
const GET = 'await db.get({ TableName, Key })'
const batchGet = (keys: string) => `await db.batchGet({ RequestItems: { [TableName]: { Keys: ${keys} } } })`
const query = (KeyConditionExpression: string, values = {}, more = {}) =>
  `await db.query({ TableName, ...${JSON.stringify({ KeyConditionExpression, ExpressionAttributeValues: { ':p': 'secret', ...values }, ...more })} })`
const PARTITION = query('pk = :p')

const CASES: [title: string, body: string, codes: string[]][] = [
  // Without a condition, a put and a read of one item also look like a lost update.
  ['gets what it has put', `${PUT}; ${GET}`, [HINT, 'OUTBOX_UNGUARDED_READ']],
  ['gets what it has updated', `${UPDATE}; ${GET}`, [HINT]],
  [
    "gets what it has put by the table's ARN",
    `${PUT}; await db.get({ TableName: arnOf(TableName), Key })`,
    [HINT, 'OUTBOX_UNGUARDED_READ'],
  ],
  ['gets what it has deleted', `tx.delete({ TableName, Key }); ${GET}`, [HINT]],
  ['gets what an inner run has written', `await unit.run(() => ${UPDATE}); ${GET}`, [HINT]],
  [
    'has its item in a batch',
    `${PUT}; ${batchGet(`[{ pk: 'b', sk: '1' }, Key]`)}`,
    [HINT, 'OUTBOX_UNGUARDED_READ'],
  ],
  ['has its updated item in a batch', `${UPDATE}; ${batchGet('[Key]')}`, [HINT]],
  [
    'puts an item of a batch',
    `${batchGet(`[{ pk: 'b', sk: '1' }, Key]`)}; ${PUT}`,
    ['OUTBOX_UNGUARDED_READ'],
  ],
  [
    "puts an item of a batch's second table",
    `await db.batchGet({ RequestItems: { [process.env.OUTBOX_TABLE_NAME]: { Keys: [Key] }, [TableName]: { Keys: [Key] } } }); ${PUT}`,
    ['OUTBOX_UNGUARDED_READ'],
  ],
  ['puts another item than its batch has', `${batchGet('[Key]')}; ${PUT_LINE}`, []],
  ['puts an item of a batch into another table', `${batchGet('[Key]')}; tx.put({ Item: Key })`, []],
  [
    'puts an item of a batch with a condition',
    `${batchGet('[Key]')}; tx.put({ TableName, Item: Key, ConditionExpression: 'attribute_not_exists(pk)' })`,
    [],
  ],
  ["queries its item's partition", `${PUT}; ${PARTITION}`, [HINT]],
  [
    "queries its item's prefix",
    `${PUT_LINE}; ${query('(#and = :p) and (begins_with (sk, :s))', { ':s': 'LINE#' }, { ExpressionAttributeNames: { '#and': 'pk' } })}`,
    [HINT],
  ],
  ['reads before its write', `${GET}; ${PARTITION}; ${UPDATE}`, []],
  [
    'gets other items',
    `${UPDATE}; await db.get({ TableName, Key: { ...Key, sk: '2' } }); ${batchGet(`[{ pk: 'b', sk: '1' }]`)}`,
    [],
  ],
  ['gets its key from another table', `tx.put({ Item: Key }); ${GET}`, []],
  ['queries another partition', `${PUT}; ${query('pk = :p', { ':p': 'b' })}`, []],
  ['queries another prefix', `${PUT}; ${query('pk = :p AND begins_with(sk, :s)', { ':s': 'LINE#' })}`, []],
  ['queries a range', `${PUT_LINE}; ${query('pk = :p AND sk < :s', { ':s': 'LINE#9' })}`, []],
  [
    'queries with BETWEEN',
    `${PUT}; ${query('pk = :p AND sk BETWEEN :a AND :b', { ':a': '0', ':b': '5' })}`,
    [],
  ],
  [
    'queries with a filter',
    `${PUT}; ${query('pk = :p', {}, { FilterExpression: 'attribute_exists(n)' })}`,
    [],
  ],
  ['queries an index', `${PUT}; ${query('pk = :p', {}, { IndexName: 'byKey' })}`, []],
  ['queries with a limit', `${PUT_LINE}; ${query('pk = :p', {}, { Limit: 1 })}`, []],
  ['gets with a projection', `${UPDATE}; await db.get({ TableName, Key, ProjectionExpression: 'mail' })`, []],
  [
    'gets what it has only checked',
    `tx.check({ TableName, Key, ConditionExpression: 'attribute_not_exists(pk)' }); ${GET}`,
    [],
  ],
  ['gets its item after the commit', `${UPDATE}; after = AsyncResource.bind(async () => ${GET})`, []],
  [
    'wraps Express, whose response leaves only with the result of the function',
    `await new Promise((done) => {
      const request = Object.assign(new IncomingMessage(new Socket()), { method: 'POST', url: '/' })
      express().post('/', (_, res) => { ${UPDATE}; res.end(); done() })(request, new ServerResponse(request))
    })`,
    [],
  ],
]

const CODE = `
import { AsyncResource } from 'node:async_hooks'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import express from 'express'
import { Outbox, OutboxUnitOfWork } from 'serverless-outbox'
const db = DynamoDBDocument.from(new DynamoDBClient())
const unit = new OutboxUnitOfWork(Outbox.fromEnvironment())
const Key = { pk: 'secret', sk: '1' }
export async function handler(index, { invokedFunctionArn }) {
  const arnOf = (name) => invokedFunctionArn.replace(':lambda:', ':dynamodb:').replace(/function:.*/, 'table/' + name)
  const TableName = 'case' + index
  let after
  await unit.run(async () => {
    const tx = unit.current()
    switch (index) { ${CASES.map(([, body], index) => `case ${index}: ${body}; break`).join('\n')} }
  })
  await after?.()
}`

let cloud: LocalCloud

beforeAll(async () => {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const { stack, outbox } = addGuideStack(app)
  outbox.grantReadWrite(pageFunction(stack, 'Writer', CODE))
  cloud = await LocalCloud.start({ assembly: app.synth().directory, seed: SEED })
})
afterAll(() => cloud?.stop())

async function createTable(TableName: string): Promise<void> {
  const KeySchema = [
    { AttributeName: 'pk', KeyType: 'HASH' },
    { AttributeName: 'sk', KeyType: 'RANGE' },
  ] as const
  await new DynamoDBClient(cloud.clientConfig).send(
    new CreateTableCommand({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [...KeySchema],
      AttributeDefinitions: KeySchema.map(({ AttributeName }) => ({ AttributeName, AttributeType: 'S' })),
      GlobalSecondaryIndexes: [
        { IndexName: 'byKey', KeySchema: [...KeySchema], Projection: { ProjectionType: 'ALL' } },
      ],
    }),
  )
}

it.each(CASES.map(([title, , codes], index) => ({ title, codes, index })))(
  'a transaction that $title gets $codes',
  async ({ codes, index }) => {
    await createTable(`case${index}`)
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
    const result = await cloud.invoke('Shop/Writer', index)
    const warnings = emitWarning.mock.calls.filter(([, options]) => options?.type === 'OutboxWarning')
    emitWarning.mockRestore()
    expect(result).toMatchObject({ kind: 'success' })
    expect(warnings.map(([, options]) => options?.code)).toEqual(codes)
    for (const [message] of warnings)
      expect(message).toMatch(new RegExp(`^(?!.*secret).* table \\S*case${index} `))
    expect([...cloud.logLines('Shop/Writer'), ...cloud.warnings()].join()).not.toMatch(/HINT_|OutboxWarning/)
  },
)
