import { describe, expect, it } from 'vitest'
import type { KeyNames } from '../../lib/environment.js'
import type { Transaction } from '../../lib/outbox/transaction.js'
import { anythingGoes } from '../support/events.js'
import { canceled, setUpOutbox } from '../support/mocked-outbox.js'

const noSortKey: KeyNames = { partitionKey: 'id' }
const condition = { ConditionExpression: 'attribute_exists(pk)' }

describe('two actions on one item', () => {
  it.each<[string, KeyNames | undefined, (tx: Transaction) => void]>([
    [
      'two puts',
      undefined,
      (tx) => {
        tx.put({ Item: { pk: 'a', sk: 'b', n: 1 } })
        tx.put({ Item: { pk: 'a', sk: 'b', n: 2 } })
      },
    ],
    [
      'an update and a check',
      undefined,
      (tx) => {
        tx.update({
          Key: { pk: 'a', sk: 'b' },
          UpdateExpression: 'SET n = :n',
          ExpressionAttributeValues: { ':n': 1 },
        })
        tx.check({ Key: { sk: 'b', pk: 'a' }, ...condition })
      },
    ],
    [
      'the same table, named and by default',
      undefined,
      (tx) => {
        tx.delete({ Key: { pk: 'a', sk: 'b' } })
        tx.put({ TableName: 'orders', Item: { pk: 'a', sk: 'b' } })
      },
    ],
    [
      'a table without a sort key',
      noSortKey,
      (tx) => {
        tx.put({ Item: { id: 'a', sk: '1' } })
        tx.put({ Item: { id: 'a', sk: '2' } })
      },
    ],
    [
      "another table, whose keys show in an action's Key",
      undefined,
      (tx) => {
        tx.put({ TableName: 'users', Item: { email: 'a', name: 'b' } })
        tx.check({ TableName: 'users', Key: { email: 'a' }, ...condition })
      },
    ],
    [
      'bytes as a key',
      undefined,
      (tx) => {
        tx.delete({ TableName: 'users', Key: { id: new Uint8Array([1, 2]) } })
        tx.delete({ TableName: 'users', Key: { id: Buffer.from([1, 2]) } })
      },
    ],
  ])('are refused before anything is sent: %s', async (_, keys, work) => {
    const { outbox, requests } = setUpOutbox({ keys })
    await expect(outbox.transact(work)).rejects.toMatchObject({
      code: 'DUPLICATE_KEY',
      message:
        'Actions 0 and 1 of the transaction target the same item; DynamoDB allows one action per item. Merge them into one',
      details: { path: 'actions[1]', action: 1 },
    })
    expect(requests()).toEqual([])
  })

  it('are not confused with actions on items that only look alike', async () => {
    const { outbox, requests } = setUpOutbox()
    await outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      tx.put({ Item: { pk: 'a', sk: 'c' } })
      tx.put({ TableName: 'users', Item: { pk: 'a', sk: 'b' } })
      tx.delete({ TableName: 'counters', Key: { id: 1 } })
      tx.delete({ TableName: 'counters', Key: { id: '1' } })
      tx.delete({ TableName: 'counters', Key: { id: new Uint8Array([49]) } })
    })
    expect(requests()[0]?.items).toHaveLength(6)
  })
})

describe('publishing an event', () => {
  it('refuses the same event twice in one transaction, before anything is sent', async () => {
    const { outbox, requests } = setUpOutbox()
    const event = anythingGoes.create({ aggregateId: '1', data: {} })
    const other = anythingGoes.create({ aggregateId: '1', data: {} })
    await expect(outbox.transact((tx) => tx.publish(event, other, event))).rejects.toMatchObject({
      code: 'DUPLICATE_EVENT',
      message: `The event \`${event.eventId}\` (\`AnythingGoes\`) is published twice in one transaction: create one event for each fact`,
      details: { path: 'events[2]', eventId: event.eventId, eventType: 'AnythingGoes' },
    })
    expect(requests()).toEqual([])
  })

  it("refuses an event that was already committed, through the row's condition", async () => {
    const { outbox, dynamodb, requests } = setUpOutbox()
    const event = anythingGoes.create({ aggregateId: '1', data: {} })
    const cause = canceled('None', 'ConditionalCheckFailed')
    dynamodb.rejects(cause)
    const write = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      tx.publish(event)
    })
    await expect(write).rejects.toMatchObject({
      code: 'DUPLICATE_EVENT',
      message: `The event \`${event.eventId}\` (\`AnythingGoes\`) was already committed; nothing was written. Create a new event for a new fact`,
      details: { path: 'actions[1]', action: 1, eventId: event.eventId, eventType: 'AnythingGoes' },
      cause,
    })
    expect(requests()[0]?.items[1]?.Put).toMatchObject({
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': 'pk' },
    })
  })

  it.each<[string, unknown]>([
    ['an object of the right shape', { eventId: 'e', dataText: '{}', aggregateType: 'T', aggregateId: '1' }],
    [
      'a changed copy',
      { ...anythingGoes.create({ aggregateId: '1', data: {} }), eventType: 'x'.repeat(129) },
    ],
    [
      'an event that went through JSON',
      JSON.parse(JSON.stringify(anythingGoes.create({ aggregateId: '1', data: {} }))),
    ],
    ['text', 'secret'],
    ['undefined', undefined],
    ['null', null],
  ])('refuses %s, because `create` did not return it', async (_, event) => {
    const { outbox, requests } = setUpOutbox()
    const write = outbox.transact((tx) => tx.publish(event as never))
    await expect(write).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      message: `Expected \`events[0]\` to be an event returned by a definition's \`create\`, not a copy, got a value of type ${typeof event}`,
      details: { path: 'events[0]' },
    })
    expect(requests()).toEqual([])
  })
})
