import { describe, expect, it } from 'vitest'
import type { Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { anythingGoes } from '../support/events.js'
import { setUpOutbox } from '../support/mocked-outbox.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()
const keys = { partitionKey: 'pk', sortKey: 'sk' }
const Key = { pk: 'a', sk: 'b' }

describe('an action that DynamoDB would reject', () => {
  it.each<[string, (tx: Transaction) => void]>([
    ['Item', (tx) => tx.put(Key as never)],
    ['Item', (tx) => tx.put(undefined as never)],
    ['Key', (tx) => tx.delete(Key as never)],
    ['UpdateExpression', (tx) => tx.update({ Key } as never)],
    ['ConditionExpression', (tx) => tx.check({ Key } as never)],
    ['Item.sk', (tx) => tx.put({ Item: { pk: 'a' } })],
    ['Item.pk', (tx) => tx.put({ Item: { ...Key, pk: '' } })],
    ['Key.sk', (tx) => tx.delete({ Key: { ...Key, sk: 7 } })],
    ['Key.total', (tx) => tx.delete({ Key: { ...Key, total: 7 } })],
  ])('is refused with the path %s, and nothing is written (%#)', async (path, work) => {
    const { outbox, writes } = recordOutbox({ keys })
    const done = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'first', sk: 'first' } })
      work(tx)
    })
    await expect(done).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: `actions[1].${path}` },
    })
    expect(writes).toEqual([])
  })

  it('is not refused for another table, whose keys are unknown', async () => {
    const { outbox, writes } = recordOutbox({ keys })
    await outbox.transact((tx) => tx.put({ TableName: 'other', Item: { id: 7 } }))
    expect(writes).toHaveLength(1)
  })
})

it.each<[string, (tx: Transaction, table: { TableName?: string }) => unknown]>([
  ['put', (tx, table) => tx.put({ ...table, Item: Key })],
  ['update', (tx, table) => tx.update({ ...table, Key, UpdateExpression: 'REMOVE a' })],
  ['delete', (tx, table) => tx.delete({ ...table, Key })],
  ['check', (tx, table) => tx.check({ ...table, Key, ConditionExpression: 'attribute_exists(a)' })],
  ['get', (tx, table) => tx.get({ ...table, Key })],
])('`tx.%s` refuses a `TableName` without a value, but needs none', async (method, add) => {
  const { outbox, writes } = recordOutbox()
  for (const TableName of [undefined, null as never, ''])
    await expect(outbox.transact((tx) => add(tx, { TableName }))).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      message: expect.stringMatching(`\`tx.${method}\`.*leave \`TableName\` out`),
    })
  expect(writes).toEqual([])
  for (const table of [{}, { TableName: 'baskets' }]) await outbox.transact((tx) => add(tx, table))
  expect(writes).toHaveLength(method === 'get' ? 0 : 2)
})

const event = anythingGoes.create({ aggregateId: '1', data: {} })
const ended = {
  code: 'NO_TRANSACTION',
  message:
    'The transaction has ended: await everything that writes or publishes before the function given to `transact` returns',
}

describe('the end of a transaction', () => {
  it.each<[string, (tx: Transaction) => void]>([
    ['put', (tx) => tx.put({ Item: { pk: 'a', sk: 'b' } })],
    ['update', (tx) => tx.update({ Key: { pk: 'a', sk: 'b' }, UpdateExpression: 'REMOVE x' })],
    ['delete', (tx) => tx.delete({ Key: { pk: 'a', sk: 'b' } })],
    ['check', (tx) => tx.check({ Key: { pk: 'a', sk: 'b' }, ConditionExpression: 'attribute_exists(pk)' })],
    ['publish', (tx) => tx.publish(event)],
  ])('makes a later `tx.%s` throw, because the write would be lost', async (_, use) => {
    const { outbox, requests } = setUpOutbox()
    const tx = await outbox.transact((transaction) => transaction)
    expect(() => use(tx)).toThrow(expect.objectContaining(ended))
    expect(requests()).toEqual([])
  })

  it('makes `enqueue` throw in work that was not awaited', async () => {
    const { outbox } = setUpOutbox()
    const gate = Promise.withResolvers<void>()
    let late: Promise<unknown> = Promise.resolve()
    await outbox.transact(() => {
      late = gate.promise.then(() => outbox.enqueue(event))
    })
    const rejected = expect(late).rejects.toMatchObject(ended)
    gate.resolve()
    await rejected
  })

  it('sends nothing if the work throws, and passes the error on', async () => {
    const { outbox, requests } = setUpOutbox()
    const wrong = new Error('the domain says no')
    const write = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      tx.publish(event)
      throw wrong
    })
    await expect(write).rejects.toBe(wrong)
    expect(requests()).toEqual([])
  })

  it('sends nothing if there are no actions', async () => {
    const { outbox, requests } = setUpOutbox()
    expect(await outbox.transact(async () => 7)).toBe(7)
    expect(requests()).toEqual([])
  })
})

describe('a batch', () => {
  it('refuses events after `items()`, because they would be in no transaction', async () => {
    const { outbox } = setUpOutbox()
    const batch = outbox.batch().add(event)
    await batch.items()
    expect(() => batch.add(anythingGoes.create({ aggregateId: '1', data: {} }))).toThrow(
      expect.objectContaining({
        code: 'NO_TRANSACTION',
        message: '`items()` was already called on this batch: add all events first, or start another batch',
      }),
    )
  })
})
