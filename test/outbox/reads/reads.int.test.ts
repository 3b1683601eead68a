import { inspect } from 'node:util'
import { type AttributeValue, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { DeleteCommand, NumberValue, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Transaction } from '../../../lib/index.js'
import { recordOutbox } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { capturedOutput } from '../../support/output.js'
import { asAnotherRequest, newEvent, setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const Key = { pk: 'a', sk: '-' }
const other = { pk: 'b', sk: '-' }
const obRevision = expect.any(String)

/** The table has one item, which was written without `tx.get`. */
async function setUp(attributes: object = { n: 1 }) {
  const app = setUpReads(await engine.table())
  await app.seed({ ...Key, ...attributes })
  app.sent.length = 0
  return app
}
type App = Awaited<ReturnType<typeof setUp>>

async function raise(tx: Transaction) {
  const item = await tx.get<{ n: number }>({ Key })
  tx.put({ Item: { ...Key, ...item, n: (item?.n ?? 0) + 1 } })
}

const wide = (length: number) => Object.fromEntries(Array.from({ length }, (_, n) => [`a${n}`, n]))
const commits = ({ sent }: App) => sent.filter((name) => name === 'TransactWriteItems').length

describe('a put of an item that was read', () => {
  it('replaces the item, and adds a revision that the next read leaves out', async () => {
    const { outbox, stored } = await setUp({ n: 1, gone: 1, unset: 1 })
    const Item = { ...Key, n: 1, 'a.b #c': 2, toString: 3 }
    await outbox.transact(async (tx) => {
      await tx.get({ Key })
      tx.put({ Item: { ...Item, unset: undefined } })
    })
    expect(await stored(Key)).toEqual({ ...Item, obRevision })
    expect(await outbox.transact((tx) => tx.get({ Key }))).toEqual(Item)
  })

  it('keeps an attribute that another writer has just added', async () => {
    const { outbox, stored, add } = await setUp()
    await outbox.transact(async (tx) => {
      await raise(tx)
      await add(Key, 'likes')
    })
    expect(await stored(Key)).toMatchObject({ n: 2, likes: 1 })
  })

  it('does not overwrite that attribute if it adds the same one', async () => {
    const { outbox, add } = await setUp()
    const writing = outbox.transact(async (tx) => {
      tx.put({ Item: { ...(await tx.get({ Key })), likes: 7 } })
      await add(Key, 'likes')
    })
    await expect(writing).rejects.toMatchObject({ code: 'CONFLICT' })
  })

  it('stores a change that was made in place', async () => {
    const { outbox, stored } = await setUp({ lines: [{ n: 1 }], bytes: Uint8Array.of(1) })
    await outbox.transact(async (tx) => {
      const Item = (await tx.get({ Key })) ?? {}
      Item['lines'][0].n = 2
      Item['bytes'][0] = 2
      tx.put({ Item })
    })
    expect(await stored(Key)).toMatchObject({ lines: [{ n: 2 }], bytes: Uint8Array.of(2) })
  })

  it.each<AttributeValue>([
    { N: '0.12345678901234567890123456789' },
    { N: '9'.repeat(38) },
    { S: '' },
    { NULL: true },
    { B: Uint8Array.of(0, 255) },
    { SS: ['b', '', 'a'] },
    { NS: ['10', '2.0'] },
    { BS: [Uint8Array.of(2), Uint8Array.of(1)] },
    { L: [] },
    { M: {} },
  ])('leaves %j exactly as it is, although the client would convert it', async (value) => {
    const { outbox, client, tableName: TableName } = await setUp()
    client.config.translateConfig = { marshallOptions: { convertEmptyValues: true } }
    const key = { pk: { S: 'a' }, sk: { S: '-' } }
    await client.send(
      new PutItemCommand({ TableName, Item: { ...key, value, map: { M: { list: { L: [value] } } } } }),
    )
    const read = async () => (await client.send(new GetItemCommand({ TableName, Key: key }))).Item
    const before = await read()
    await outbox.transact(raise)
    expect(await read()).toEqual({ ...before, n: { N: '1' }, obRevision: { S: obRevision } })
  })

  it('keeps a long decimal beside a changed member of a map, if the client has `wrapNumbers`', async () => {
    const rate = NumberValue.from('0.12345678901234567890123456789')
    const { outbox, client, stored } = await setUp({ price: { rate } })
    client.config.translateConfig = { unmarshallOptions: { wrapNumbers: true } }
    await outbox.transact(async (tx) => {
      const item = await tx.get<{ price: object }>({ Key })
      tx.put({ Item: { ...item, price: { ...item?.price, unit: 'kg' } } })
    })
    expect(await stored(Key)).toMatchObject({ price: { rate, unit: 'kg' } })
  })

  it('can add, compare and remove 100 attributes, or 390 KB', async () => {
    const { outbox, stored } = await setUp({})
    for (const content of [wide(100), {}, { text: 'a'.repeat(390_000) }, { text: 'b'.repeat(390_000) }]) {
      await outbox.transact(async (tx) => {
        await tx.get({ Key })
        tx.put({ Item: { ...Key, ...content }, ConditionExpression: 'attribute_not_exists(cancelled)' })
      })
      expect(await stored(Key)).toEqual({ ...Key, ...content, obRevision })
    }
  })

  it('commits once if the response is lost', async () => {
    const { outbox, stored, loseNextAnswer } = await setUp()
    await outbox.transact((tx) => raise(tx).then(loseNextAnswer), { attempts: 3 })
    expect(await stored(Key)).toMatchObject({ n: 2 })
  })
})

describe('an update of an item that was read', () => {
  const before = { n: 1, asset: 1, tags: new Set(['a', 'b']), info: { likes: 1 } }
  const NAMES = { '#set': 'n', '#l': 'likes', '#ob0': 'a.b' }
  const VALUES = { ':set': 5, ':tags': new Set(['a']), ':likes': 7 }

  /** Reads the item and updates it, with the placeholders that the expression uses. */
  function update({ outbox }: App, UpdateExpression: string, meanwhile?: () => unknown) {
    const used = (all: object) => {
      const entries = Object.entries(all).filter(([name]) => UpdateExpression.includes(name))
      return entries.length > 0 ? Object.fromEntries(entries) : undefined
    }
    return outbox.transact(async (tx) => {
      await tx.get({ Key })
      tx.update({
        Key,
        UpdateExpression,
        ExpressionAttributeNames: used(NAMES),
        ExpressionAttributeValues: used(VALUES),
      })
      await meanwhile?.()
    })
  }

  it.each([
    ['SET n = n + :set', { n: 6 }],
    ['set#set=:set', { n: 5 }],
    ['ADD #set :set', { n: 6 }],
    ['ADD set_at :set', { set_at: 5 }],
    ['REMOVE asset', { asset: undefined }],
    ['DELETE tags :tags', { tags: new Set(['b']) }],
    ['ADD #set :set\nSet\t#ob0 = :likes REMOVE asset', { n: 6, 'a.b': 7, asset: undefined }],
  ])('applies %j, and adds a revision', async (expression, change) => {
    const app = await setUp(before)
    await update(app, expression)
    expect(await app.stored(Key)).toEqual({ ...Key, ...before, ...change, obRevision })
  })

  it.each(['SET likes = :set', 'REMOVE asset,#l', 'ADD likes :set', 'SET n = if_not_exists(#l, :set)'])(
    '`%s` conflicts with a writer that has just added `likes`',
    async (expression) => {
      const app = await setUp(before)
      await expect(update(app, expression, () => app.add(Key, 'likes'))).rejects.toMatchObject({
        code: 'CONFLICT',
      })
    },
  )

  it.each(['SET n = :likes', 'SET info.likes = :set', 'REMOVE info.#l'])(
    '`%s` commits beside that writer, and keeps `likes`',
    async (expression) => {
      const app = await setUp(before)
      await update(app, expression, () => app.add(Key, 'likes'))
      expect(await app.stored(Key)).toMatchObject({ likes: 1, obRevision })
    },
  )

  it('can remove 100 attributes', async () => {
    const app = await setUp(wide(100))
    await update(app, `REMOVE ${Object.keys(wide(100))}`)
    expect(await app.stored(Key)).toEqual({ ...Key, obRevision })
  })

  it('keeps a condition of your own', async () => {
    const { outbox } = await setUp()
    const writing = outbox.transact(async (tx) => {
      await tx.get({ Key })
      tx.update({ Key, UpdateExpression: 'REMOVE n', ConditionExpression: 'attribute_exists(paid)' })
    })
    await expect(writing).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
  })
})

describe.each<[string, (tx: Transaction) => void, number]>([
  ['puts', (tx) => tx.put({ Item: Key }), 0],
  ['updates', (tx) => tx.update({ Key, UpdateExpression: 'REMOVE iban' }), 0],
  ['deletes', (tx) => tx.delete({ Key }), 0],
  ['checks', (tx) => tx.check({ Key, ConditionExpression: 'attribute_not_exists(cancelled)' }), 0],
  ['only reads', (tx) => tx.put({ Item: other }), 1],
])('a transaction that %s an item', (_, act, action) => {
  it.each<[string, (app: App) => Promise<unknown>]>([
    ['an ADD', ({ add }) => add(Key)],
    ['a deletion', ({ client, tableName }) => client.send(new DeleteCommand({ TableName: tableName, Key }))],
    [
      'a new attribute from `tx.get`',
      ({ outbox }) =>
        outbox.transact(async (tx) => tx.put({ Item: { ...(await tx.get({ Key })), paid: true } })),
    ],
    [
      'a new attribute from an update after `tx.get`',
      ({ outbox }) =>
        outbox.transact(async (tx) => {
          await tx.get({ Key })
          tx.update({ Key, UpdateExpression: 'SET paid = n' })
        }),
    ],
  ])('writes nothing after %s, and its error has no data', async (_, change) => {
    const app = await setUp({ n: 1, iban: 'DE-secret' })
    const scan = async () => (await app.client.send(new ScanCommand({ TableName: app.tableName }))).Items
    let expected: unknown
    const work = vi.fn(async (tx: Transaction) => {
      await tx.get({ Key })
      await asAnotherRequest(() => change(app))
      expected = await scan()
      act(tx)
      tx.publish(newEvent())
    })
    const error = await app.outbox.transact(work).catch((thrown) => thrown)
    expect(error).toMatchObject({
      code: 'CONFLICT',
      details: { action },
      message: expect.stringContaining('`attempts`'),
    })
    expect(inspect(error, { depth: 6 })).not.toContain('DE-secret')
    expect(work).toHaveBeenCalledOnce()
    expect(await scan()).toEqual(expected)
  })
})

describe('a condition of your own', () => {
  it.each(['n < :ob2 OR n > :ob2', '(n > :ob2)', '(n < :ob2) OR (n > :ob2)', 'NOT n < :ob2'])(
    '`%s` is joined with the guard',
    async (ConditionExpression) => {
      const { outbox, add } = await setUp({ n: 5 })
      const write = (limit: number, meanwhile?: () => unknown) =>
        outbox.transact(async (tx) => {
          tx.put({
            Item: await tx.get({ Key }),
            ConditionExpression,
            ExpressionAttributeValues: { ':ob2': limit },
          })
          await meanwhile?.()
        })
      await write(0)
      await expect(write(0, () => add(Key))).rejects.toMatchObject({ code: 'CONFLICT' })
    },
  )

  it('gives CONDITION_FAILED if the item is unchanged', async () => {
    const { outbox } = await setUp({ tags: new Set(['b', 'a']), bytes: Uint8Array.of(1) })
    const writing = outbox.transact(async (tx) =>
      tx.put({ Item: await tx.get({ Key }), ConditionExpression: 'attribute_exists(paid)' }),
    )
    await expect(writing).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      details: { action: 0, item: Key },
    })
  })

  it('on another item counts after a stale read', async () => {
    const { outbox, add } = await setUp()
    const writing = outbox.transact(async (tx) => {
      tx.check({ Key: other, ConditionExpression: 'attribute_exists(pk)' })
      await raise(tx)
      await add(Key)
    })
    await expect(writing).rejects.toMatchObject({ code: 'CONFLICT', details: { action: 1 } })
  })
})

describe('a callback without changes', () => {
  it('makes one call for one item, however often it reads it', async () => {
    const { outbox, sent } = await setUp()
    const [first, second] = await outbox.transact((tx) =>
      Promise.all([tx.get({ Key }), tx.get({ Key: { sk: '-', pk: 'a' } })]),
    )
    expect(second).toEqual(first)
    expect(second).not.toBe(first)
    expect(sent).toEqual(['GetItem'])
  })

  it('fails if two items were never as it saw them', async () => {
    const { outbox, add } = await setUp()
    const reading = outbox.transact(async (tx) => [
      await tx.get({ Key }),
      await add(Key),
      await tx.get({ Key: other }),
    ])
    await expect(reading).rejects.toMatchObject({ code: 'CONFLICT' })
  })

  it('passes its error on, without a check or another run', async () => {
    const { outbox, add, sent } = await setUp()
    const work = async (tx: Transaction) => {
      await Promise.all([tx.get({ Key }), tx.get({ Key: other })])
      await add(Key)
      throw new Error('Out of stock')
    }
    await expect(outbox.transact(work, { attempts: 3 })).rejects.toThrow('Out of stock')
    expect(sent).toEqual(['GetItem', 'GetItem', 'UpdateItem'])
  })
})

describe('a handler that reads', () => {
  it.each([false, true])(
    'needs one transaction for each event of a batch on one item (with an outbox: %s)',
    async (hasOutbox) => {
      const app = await setUp({ n: 0 })
      const events = Array.from({ length: 10 }, () => newEvent())
      // The locks are leases, which a busy machine could outlast.
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
      const errors = await app
        .deliver((_, tx) => raise(tx), events, { outbox: hasOutbox ? app.outbox : undefined })
        .finally(vi.useRealTimers)
      expect(errors).toEqual([])
      expect(await app.stored(Key)).toMatchObject({ n: 10 })
      expect(commits(app)).toBe(10)
    },
  )

  it.each([
    [undefined, 10],
    [1, 1],
    [12, 12],
  ])('with `attempts: %s`, runs %i times while its item keeps changing', async (attempts, runs) => {
    const { deliver, add } = await setUp()
    const handle = vi.fn((_, tx) => raise(tx).then(async () => void (await add(Key))))
    expect(await deliver(handle, [newEvent()], { attempts })).toMatchObject([{ code: 'CONFLICT' }])
    expect(handle).toHaveBeenCalledTimes(runs)
  })

  it('runs once if its own condition fails', async () => {
    const { deliver } = await setUp()
    const handle = vi.fn(async (_, tx) =>
      tx.put({ Item: await tx.get({ Key }), ConditionExpression: 'attribute_exists(paid)' }),
    )
    expect(await deliver(handle)).toMatchObject([{ code: 'CONDITION_FAILED' }])
    expect(handle).toHaveBeenCalledOnce()
  })

  it('gets its event as it was published in each run', async () => {
    const { deliver, add, stored } = await setUp()
    await deliver(
      async ({ data }, tx) => {
        if ((await tx.get({ Key }))?.['n'] === 1) await add(Key)
        data.total -= 10
        tx.put({ Item: { ...Key, ...data } })
      },
      [newEvent({ total: 100 })],
    )
    expect(await stored(Key)).toMatchObject({ total: 90 })
  })

  it('counts as a duplicate if another delivery of its event has changed the item', async () => {
    const { deliver, stored } = await setUp()
    const events = [newEvent()]
    const duplicate = async () => void (await deliver((_, tx) => raise(tx), events))
    expect(await deliver((_, tx) => raise(tx).then(duplicate), events, { attempts: 1 })).toEqual([])
    expect(await stored(Key)).toMatchObject({ n: 2 })
  })

  it.each([1, undefined])(
    'can create an item that its batch has created and deleted, with `attempts: %s`',
    async (attempts) => {
      const { deliver, stored } = await setUp()
      const toggle = async (_: unknown, tx: Transaction) =>
        (await tx.get({ Key: other })) ? tx.delete({ Key: other }) : tx.put({ Item: other })
      expect(
        await deliver(toggle, [newEvent(), newEvent(), newEvent()], { attempts, concurrency: 1 }),
      ).toEqual([])
      expect(await stored(other)).toEqual({ ...other, obRevision })
    },
  )
})

describe('after the error of a read with an invalid key was caught', () => {
  const misread = (tx: Transaction) => tx.get({ Key: { id: 'a' } }).catch(() => undefined)
  const reset = (tx: Transaction) => tx.put({ Item: { ...Key, n: 5 } })

  it.each<[string, (tx: Transaction) => void]>([
    ['a put', reset],
    ['an update', (tx) => tx.update({ Key, UpdateExpression: 'REMOVE n' })],
    ['a deletion', (tx) => tx.delete({ Key })],
  ])('%s in that table throws the error again, in a writer, a handler and a recorder', async (_, write) => {
    const { outbox, deliver, stored } = await setUp({ n: 900 })
    const work = (tx: Transaction) => misread(tx).then(() => write(tx))
    await expect(outbox.transact(work)).rejects.toMatchObject({ name: 'ValidationException' })
    expect(await deliver((_, tx) => work(tx))).toMatchObject([{ name: 'ValidationException' }])
    expect(await stored(Key)).toEqual({ ...Key, n: 900 })
    await expect(recordOutbox().outbox.transact(work)).rejects.toThrow("the table's key is pk and sk")
  })

  it.each<[string, (tx: Transaction) => unknown, number]>([
    ['writes nothing', () => undefined, 900],
    ['reads the item by its right key', raise, 901],
    [
      'has a condition',
      (tx) => tx.put({ Item: { ...Key, n: 5 }, ConditionExpression: 'attribute_exists(n)' }),
      5,
    ],
  ])('a callback that %s commits', async (_, work, n) => {
    const { outbox, stored } = await setUp({ n: 900 })
    await outbox.transact((tx) => misread(tx).then(() => work(tx)))
    expect(await stored(Key)).toMatchObject({ n })
  })

  it('a write to another table commits', async () => {
    const { outbox, writes } = recordOutbox()
    await outbox.transact((tx) => misread(tx).then(() => tx.put({ TableName: 'other', Item: Key })))
    expect(writes).toHaveLength(1)
  })
})
