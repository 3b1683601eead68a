import { GetItemCommand, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb'
import { NumberValue } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import type { Transaction } from '../../../lib/index.js'
import { payment } from '../../support/events.js'
import { canceled, setUpOutbox } from '../../support/mocked-outbox.js'

import { emittedWarnings } from '../../support/output.js'

const warnings = emittedWarnings()
const Key = { pk: 'a', sk: '-' }
const keys = (length: number) => Array.from({ length }, (_, n) => ({ ...Key, sk: String(n) }))

/** Every read finds an item with these attributes, or else none. */
function setUp(attributes?: object) {
  const { outbox, dynamodb } = setUpOutbox()
  dynamodb.on(GetItemCommand).callsFake(async ({ Key }) => {
    await new Promise(setImmediate)
    return { Item: attributes && { ...Key, ...attributes } }
  })
  dynamodb.on(TransactWriteItemsCommand).resolves({})
  const sent = () => dynamodb.calls().flatMap(({ args }) => Reflect.get(args[0].input, 'TransactItems') ?? [])
  return { outbox, dynamodb, sent }
}

const afterRead = (act: (tx: Transaction) => unknown) => (tx: Transaction) =>
  tx.get({ Key }).then(() => act(tx))

it.each<[string, (tx: Transaction) => unknown, string, RegExp]>([
  ['a bare key', (tx) => tx.get(Key as never), 'INVALID_CONFIGURATION', /tx.get\(\{ Key/],
  ['an empty key', (tx) => tx.get({ Key: {} }), 'INVALID_CONFIGURATION', /`Key`/],
  ...[undefined, null, '', Number.NaN, {}].map(
    (sk): [string, (tx: Transaction) => unknown, string, RegExp] => [
      `the key value \`${sk}\``,
      (tx) => tx.get({ Key: { ...Key, sk } }),
      'INVALID_CONFIGURATION',
      /`Key.sk`/,
    ],
  ),
  [
    'a projection',
    (tx) => tx.get({ Key, ProjectionExpression: 'n' } as never),
    'INVALID_CONFIGURATION',
    /`ProjectionExpression`/,
  ],
  [
    'a read after a put',
    (tx) => {
      tx.put({ Item: Key })
      return tx.get({ Key })
    },
    'INVALID_CONFIGURATION',
    /Read the item first/,
  ],
  [
    'a second read after a deletion',
    afterRead((tx) => {
      tx.delete({ Key })
      return tx.get({ Key })
    }),
    'INVALID_CONFIGURATION',
    /Read the item first/,
  ],
  [
    'an update that names 101 attributes',
    afterRead((tx) =>
      tx.update({
        Key,
        UpdateExpression: `SET ${keys(101).map(({ sk }) => `a${sk}[0].b = if_not_exists (a0, :v)`)}`,
      }),
    ),
    'TRANSACTION_TOO_LARGE',
    /101 attributes/,
  ],
  [
    'a missing `await`',
    (tx) => tx.put({ Item: { ...Key, ...(tx.get({ Key }) as object) } }),
    'NO_TRANSACTION',
    /Await it/,
  ],
  [
    'a spread of a read that was not awaited, although it has finished',
    async (tx) => {
      const item = tx.get({ Key })
      await Promise.all([item])
      tx.put({ Item: { ...Key, ...(item as object) } })
    },
    'NO_TRANSACTION',
    /Await it/,
  ],
  ['a read that is pending at the return', (tx) => void tx.get({ Key }), 'NO_TRANSACTION', /still reading/],
  [
    'a second read that is pending at the return',
    afterRead((tx) => void tx.get({ Key })),
    'NO_TRANSACTION',
    /still reading/,
  ],
  [
    'two puts of an item in another table',
    async (tx) => {
      await tx.get({ TableName: 'other', Key })
      for (const n of [1, 2]) tx.put({ TableName: 'other', Item: { ...Key, n } })
    },
    'DUPLICATE_KEY',
    /Merge them/,
  ],
  [
    'a new item with 101 attributes',
    afterRead((tx) => tx.put({ Item: { ...Key, ...keys(101) } })),
    'TRANSACTION_TOO_LARGE',
    /101 attributes/,
  ],
  [
    'an item of over 400 KB',
    afterRead((tx) => tx.put({ Item: { ...Key, text: 'a'.repeat(410_000) } })),
    'TRANSACTION_TOO_LARGE',
    /per item/,
  ],
  [
    '100 reads and an event',
    (tx) => Promise.all(keys(100).map((Key) => tx.get({ Key }))),
    'TOO_MANY_ITEMS',
    /only read/,
  ],
])('%s gets a clear error, and nothing is written', async (_, misuse, code, message) => {
  const { outbox, sent } = setUp()
  const writing = outbox.transact((tx) => {
    tx.publish(payment('o-1'))
    return misuse(tx)
  })
  await expect(writing).rejects.toMatchObject({ code, message: expect.stringMatching(message) })
  expect(sent()).toEqual([])
})

describe('the request', () => {
  it("has an update even for a new item, and the checks between the caller's actions and the events", async () => {
    const { outbox, dynamodb, sent } = setUp()
    await outbox.transact(async (tx) => {
      tx.publish(payment('o-1'))
      await tx.get({ TableName: 'settings', Key, ConsistentRead: false })
      await tx.get({ Key })
      tx.put({ Item: Key })
    })
    expect(sent()).toMatchObject([
      { Update: { TableName: 'orders' } },
      { ConditionCheck: { TableName: 'settings' } },
      { Put: {} },
    ])
    expect(dynamodb.commandCalls(GetItemCommand, { ConsistentRead: true })).toHaveLength(2)
  })

  it.each([
    [1, 1n],
    [1, NumberValue.from('1')],
    [Buffer.of(1), Uint8Array.of(1)],
  ])('guards a put whose key %o is written as %o', async (read, written) => {
    const { outbox, sent } = setUp({})
    await outbox.transact(async (tx) => {
      await tx.get({ TableName: 'other', Key: { id: read } })
      tx.put({ TableName: 'other', Item: { id: written } })
    })
    expect(sent()).toMatchObject([{ Update: {} }])
  })

  it('counts compared and changed values towards 4 MB, but an unchanged value only once', async () => {
    const { outbox } = setUp({ text: { S: 'a'.repeat(390_000) } })
    const change = (values: object) =>
      outbox.transact(async (tx) => {
        for (const Key of keys(6)) tx.put({ Item: { ...(await tx.get({ Key })), ...values } })
      })
    await change({ n: 1 })
    await expect(change({ text: 'b'.repeat(390_000) })).rejects.toThrow(
      /including the values that `tx.get` read/,
    )
  })
})

it('a set in another order is not a change', async () => {
  const { outbox, dynamodb } = setUp({ tags: { SS: ['a', 'b'] } })
  const Item = { pk: { S: 'a' }, sk: { S: '-' }, tags: { SS: ['b', 'a'] } }
  dynamodb.on(TransactWriteItemsCommand).rejects(canceled({ Code: 'ConditionalCheckFailed', Item }))
  const checking = outbox.transact(
    afterRead((tx) => tx.check({ Key, ConditionExpression: 'attribute_exists(n)' })),
  )
  await expect(checking).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
})

it('a read that has failed can be tried again', async () => {
  const { outbox, dynamodb } = setUpOutbox()
  dynamodb
    .on(GetItemCommand)
    .rejectsOnce('Throttled')
    .resolves({ Item: { n: { N: '1' } } })
  expect(await outbox.transact((tx) => tx.get({ Key }).catch(() => tx.get({ Key })))).toEqual({ n: 1 })
})

it.each([
  ['read', GetItemCommand],
  ['commit', TransactWriteItemsCommand],
])('a denied %s names all three permissions', async (_, command) => {
  const { outbox, dynamodb } = setUp()
  dynamodb.on(command as typeof GetItemCommand).rejects({ name: 'AccessDeniedException', message: 'Denied' })
  await expect(outbox.transact(afterRead((tx) => tx.put({ Item: Key })))).rejects.toMatchObject({
    name: 'AccessDeniedException',
    message: expect.stringMatching(/^Denied.*GetItem.*UpdateItem.*ConditionCheckItem/),
  })
})

it.each([
  [{ TableName: 'stock' }, {}, 1],
  [{}, { TableName: 'stock' }, 1],
  [{ TableName: 'orders' }, { TableName: 'stock' }, 0],
  [{}, { TableName: 'orders' }, 0],
])('a read with %j and a put of its key with %j give %i warnings', async (read, put, count) => {
  await setUp({}).outbox.transact(async (tx) => tx.put({ ...put, Item: await tx.get({ ...read, Key }) }))
  expect(warnings()).toEqual(Array(count).fill(expect.stringMatching(/^HINT_READ_OF_OTHER_TABLE.*`stock`/)))
})

it('an update that lacks the `TableName` of its read gives a warning', async () => {
  await setUp({}).outbox.transact(async (tx) => {
    await tx.get({ TableName: 'stock', Key })
    tx.update({ Key, UpdateExpression: 'REMOVE n' })
  })
  expect(warnings()).toEqual([expect.stringMatching(/^HINT_READ_OF_OTHER_TABLE/)])
})

describe("after a read's error was caught", () => {
  const throttled = new Error('Throttled')
  function writeAfterFailure(write: (tx: Transaction) => unknown) {
    const { outbox, dynamodb, sent } = setUp()
    dynamodb.on(GetItemCommand).rejectsOnce(throttled).resolves({})
    return { sent, done: outbox.transact((tx) => tx.get({ Key }).catch(() => write(tx))) }
  }

  it.each<[string, (tx: Transaction) => unknown]>([
    ['a put', (tx) => tx.put({ Item: Key })],
    ['an update', (tx) => tx.update({ Key, UpdateExpression: 'REMOVE n' })],
    ['a deletion', (tx) => tx.delete({ Key })],
  ])('%s of that item throws the error again, and nothing is written', async (_, write) => {
    const { sent, done } = writeAfterFailure(write)
    await expect(done).rejects.toBe(throttled)
    expect(sent()).toEqual([])
  })

  it.each<[string, (tx: Transaction) => unknown]>([
    [
      'a put with a condition',
      (tx) => tx.put({ Item: Key, ConditionExpression: 'attribute_not_exists(pk)' }),
    ],
    ['a put of another item', (tx) => tx.put({ Item: { ...Key, pk: 'b' } })],
    ['a successful read and a put', afterRead((tx) => tx.put({ Item: Key }))],
  ])('%s commits', async (_, write) => {
    const { sent, done } = writeAfterFailure(write)
    await done
    expect(sent()).toHaveLength(1)
  })
})

it("a conflict on an item that was only read does not blame one of the caller's actions", async () => {
  const { outbox, dynamodb } = setUp()
  dynamodb.on(TransactWriteItemsCommand).rejects(canceled('ConditionalCheckFailed', 'None'))
  await expect(outbox.transact(afterRead((tx) => tx.publish(payment('o-1'))))).rejects.toThrow(
    'a read without a write (in table `orders`)',
  )
})
