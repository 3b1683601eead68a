import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { anythingGoes } from '../support/events.js'
import { newEvent, setUpReads } from './set-up-reads.js'

const engine = useDynamoDbEngine()
afterEach(() => vi.unstubAllEnvs())

const Key = { pk: 'a', sk: '-' }
const put = (value: unknown) => (tx: Transaction) => tx.put({ Item: { ...Key, value } })
const set = (value: unknown) => (tx: Transaction) =>
  tx.update({
    Key,
    UpdateExpression: 'SET #v = :value',
    ExpressionAttributeNames: { '#v': 'value' },
    ExpressionAttributeValues: { ':value': value },
  })
const afterRead = (write: (tx: Transaction) => void) => (tx: Transaction) =>
  tx.get({ Key }).then(() => write(tx))
const nested = (levels: number, wrap = (inner: unknown): unknown => ({ inner })): unknown =>
  Array.from({ length: levels }).reduce(wrap, 1)

async function setUp() {
  const app = setUpReads(await engine.table())
  return { ...app, storedValue: async () => (await app.stored(Key))?.['value'] }
}

const HALF = '👋'.slice(0, 1)
const buffer = Uint8Array.of(1, 2, 3, 4).buffer

it.each<[string, unknown, unknown]>([
  ['an ArrayBuffer', buffer, Uint8Array.of(1, 2, 3, 4)],
  ['a DataView', new DataView(buffer, 1, 2), Uint8Array.of(2, 3)],
  ['a Uint16Array', new Uint16Array(buffer, 2), Uint8Array.of(3, 4)],
  ['a Set of buffers', new Set([buffer]), new Set([Uint8Array.of(1, 2, 3, 4)])],
  ['a Map', new Map([[1, [buffer]]]), { 1: [Uint8Array.of(1, 2, 3, 4)] }],
  ['a boxed boolean', Object(false), false],
  [
    'a map with a member `constructor`',
    { constructor: { name: 'String' } },
    { constructor: { name: 'String' } },
  ],
  ['an emoji', '👋', '👋'],
  ['a text that was cut inside an emoji', [`Hi ${HALF}`], ['Hi \ufffd']],
  ['a Set of such texts', new Set([HALF, '\udc4b']), new Set(['\ufffd'])],
])('%s is stored whole by each kind of write, and by the recorder', async (_, value, expected) => {
  const { outbox, seed, storedValue } = await setUp()
  for (const write of [put(value), set(value), afterRead(put(value)), afterRead(set(value))]) {
    await seed(Key)
    await outbox.transact(write)
    expect(await storedValue()).toEqual(expected)
  }
  const recorder = recordOutbox()
  await recorder.outbox.transact(put(value))
  expect(recorder.items.get({ Key })).toEqual({ ...Key, value: expected })
})

describe('a value that the SDK would change', () => {
  it.each<[string, unknown]>([
    ['a Blob', new Blob(['secret'])],
    ['a File', new File(['secret'], 'secret.txt')],
    ['a Date', new Date(0)],
    ['a URL', new URL('https://example.com/?token=secret')],
    ['a mixed Set', new Set(['secret', 1])],
    ['a Set with NaN after a bigint', new Set([1n, Number.NaN])],
    ['a Set with an inexact number after a bigint', new Set([1n, 2 ** 60])],
    ['a Set of objects', new Set([{ secret: 1 }])],
    ['a Map with an object as a key', new Map([[{}, 'secret']])],
    [
      'a Map with the keys 1 and "1"',
      new Map<unknown, string>([
        [1, 'secret'],
        ['1', 'secret'],
      ]),
    ],
    ['an array with a hole', Object.assign([], { 1: 'secret' })],
    ['an array with a function', [() => 1, 'secret']],
    ['a member named `__proto__`', JSON.parse('{"__proto__":"secret"}')],
    ['a raw JSON value', JSON.rawJSON('"secret"')],
    ['half of a surrogate pair in the key of a Map', new Map([[`secret ${HALF}`, 1]])],
    ['half of a surrogate pair in a name', { ['secret 👋'.slice(0, -1)]: 1 }],
  ])("is refused with the attribute's name, and without data: %s", async (_, value) => {
    const { outbox, writes } = recordOutbox({ marshallOptions: { convertClassInstanceToMap: true } })
    for (const [write, path] of [
      [put, 'Item.value'],
      [set, 'ExpressionAttributeValues.:value'],
    ] as const) {
      const error = await outbox.transact(write({ 'secret@example.org': value })).catch((thrown) => thrown)
      expect(error).toMatchObject({ code: 'INVALID_CONFIGURATION', details: { path: `actions[0].${path}` } })
      expect(inspect(error)).not.toContain('secret')
    }
    expect(writes).toEqual([])
  })
})

describe('the depth of an attribute', () => {
  const TOO_LARGE = { code: 'TRANSACTION_TOO_LARGE', details: { path: 'actions[0].Item.value' } }

  it.each([
    ['maps', (inner: unknown) => ({ inner })],
    ['lists', (inner: unknown) => [inner]],
  ])('can be as many %s as DynamoDB allows, and no more', async (_, wrap) => {
    const { outbox, seed, storedValue } = await setUp()
    const [deepest, tooDeep] = [nested(31, wrap), nested(32, wrap)]
    for (const write of [put(deepest), set(deepest), afterRead(put(deepest))]) {
      await outbox.transact(write)
      expect(await storedValue()).toEqual(deepest)
    }
    await expect(seed({ ...Key, value: tooDeep })).rejects.toMatchObject({ name: 'ValidationException' })
    await expect(outbox.transact(put(tooDeep))).rejects.toMatchObject(TOO_LARGE)
  })

  it('can end in an empty list', async () => {
    const { outbox, storedValue } = await setUp()
    const deepest = JSON.parse('['.repeat(32) + ']'.repeat(32))
    await outbox.transact(put(deepest))
    expect(await storedValue()).toEqual(deepest)
  })

  it.each([
    ['50,000 levels', () => nested(50_000)],
    ['30 levels of shared parts', () => nested(30, (inner) => [inner, inner, 'x'.repeat(1000)])],
  ])('is refused by its name at %s', async (_, value) => {
    await expect(recordOutbox().outbox.transact(put(value()))).rejects.toMatchObject(TOO_LARGE)
  })
})

it('a random value is refused, or read back as DynamoDB holds it', async () => {
  const { outbox, client, seed, storedValue } = await setUp()
  // The SDK's defaults read a long integer as a bigint.
  client.config.translateConfig = {}
  const text = fc.oneof({ arbitrary: fc.string({ unit: 'binary' }), weight: 9 }, fc.constant('\ud83d'))
  const name = fc.oneof(
    { arbitrary: fc.stringMatching(/^[a-zé. ]{1,5}$/), weight: 9 },
    fc.constant('__proto__'),
  )
  const number = fc.oneof(
    fc.integer(),
    fc.integer().map((cents) => cents / 100),
    fc.constantFrom(Number.NaN, 2 ** 60),
  )
  const binary = fc
    .tuple(fc.uint8Array({ minLength: 4, maxLength: 8 }), fc.nat(4))
    .map(
      ([{ buffer }, kind]) =>
        [
          buffer,
          Buffer.from(buffer),
          new DataView(buffer, 1),
          new Int16Array(buffer, 2, 1),
          new Blob([new Uint8Array(4)]),
        ][kind],
    )
  const setOf = (member: fc.Arbitrary<unknown>) =>
    fc.array(member, { maxLength: 3 }).map((list) => new Set(list))
  const leaf = fc.oneof(text, number, binary, fc.constantFrom(true, false, null, 10n ** 30n, new Date(0)))
  const { value } = fc.letrec<{ value: unknown }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 2 },
      leaf,
      fc.oneof(setOf(text), setOf(fc.integer()), setOf(leaf)),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.sparseArray(tie('value'), { maxLength: 2 }),
      fc.array(fc.tuple(name, tie('value')), { maxLength: 3 }).map(Object.fromEntries),
      fc
        .array(fc.tuple(fc.oneof(name, fc.nat(9), fc.constant({})), tie('value')), { maxLength: 2 })
        .map((pairs) => new Map(pairs)),
    ),
  }))

  /** A view is its bytes, a `Map` is an object, and half a character is U+FFFD. Whatever else changes is a fault. */
  function asHeld(given: unknown): unknown {
    if (typeof given === 'string') return given.toWellFormed()
    if (given instanceof ArrayBuffer) return new Uint8Array(given)
    if (ArrayBuffer.isView(given)) return new Uint8Array(given.buffer, given.byteOffset, given.byteLength)
    if (given instanceof Set) return new Set(Array.from(given, asHeld))
    if (Array.isArray(given)) return given.map(asHeld)
    const isRecord = given instanceof Object && Object.getPrototypeOf(given) === Object.prototype
    if (!isRecord && !(given instanceof Map)) return given
    const members = given instanceof Map ? [...given] : Object.entries(given as object)
    // No stored name is equal to an object.
    return Object.fromEntries(
      members.map(([key, member]) => [key instanceof Object ? Symbol() : key, asHeld(member)]),
    )
  }

  const outcomes = new Set<string>()
  const property = fc.property(value, fc.boolean(), async (given, reads) => {
    await seed({ ...Key, value: 'before' })
    const error = await outbox.transact(reads ? afterRead(put(given)) : put(given)).catch((thrown) => thrown)
    outcomes.add(error ? 'refused' : 'stored')
    if (error) expect(error.message).toContain('Expected `value` of action 0')
    expect(await storedValue()).toStrictEqual(error ? 'before' : asHeld(given))
  })
  await fc.assert(property, { numRuns: 200, plugins: [fc.unbiased()] })
  expect(outcomes.size).toBe(2)
})

it('an instance with only private fields is refused, even by a client that converts instances', async () => {
  class Money {
    readonly #cents = 5
    get cents(): number {
      return this.#cents
    }
  }
  const { outbox } = recordOutbox({ marshallOptions: { convertClassInstanceToMap: true } })
  await expect(outbox.transact(put(new Money()))).rejects.toThrow(/`value`.*only private fields/)
})

describe('an instance that sets its own `constructor`, as a decimal of big.js does', () => {
  class Amount {
    readonly digits = [1, 9, 9, 9]
    constructor() {
      this.constructor = Amount
    }
  }

  it('is refused, as by the SDK', async () => {
    const { outbox, seed, storedValue } = await setUp()
    await seed({ ...Key, value: 'before' })
    for (const value of [new Amount(), { total: new Amount() }, { ...new Amount() }])
      for (const write of [put(value), set(value), afterRead(put(value))])
        await expect(outbox.transact(write)).rejects.toThrow(/value` of action 0.*an instance of a class/)
    expect(await storedValue()).toBe('before')
  })

  it('is stored as its fields by a client that converts instances', async () => {
    const { outbox, items } = recordOutbox({ marshallOptions: { convertClassInstanceToMap: true } })
    await outbox.transact(put(new Amount()))
    expect(items.get({ Key })).toEqual({ ...Key, value: { digits: [1, 9, 9, 9] } })
  })
})

describe('half of a character', () => {
  const cutKey = { ...Key, sk: `secret ${HALF}` }
  const saver = defineConsumer('Saver', { events: [anythingGoes], effects: 'transaction' })

  it('is stored by a handler whose event has it', async () => {
    const { deliver, storedValue } = await setUp()
    const errors = await deliver(({ data }, tx) => put(data)(tx), [newEvent({ preview: `Hi ${HALF}` })])
    expect([errors, await storedValue()]).toEqual([[], { preview: 'Hi \ufffd' }])
  })

  it('matches the text that was stored for it, in a condition', async () => {
    const { outbox, stored } = await setUp()
    await outbox.transact(put(HALF))
    await outbox.transact((tx) =>
      tx.delete({
        Key,
        ConditionExpression: '#v = :value',
        ExpressionAttributeNames: { '#v': 'value' },
        ExpressionAttributeValues: { ':value': HALF },
      }),
    )
    expect(await stored(Key)).toBeUndefined()
  })

  it.each<[string, (tx: Transaction) => unknown]>([
    ['actions[0].Item.sk', (tx) => tx.put({ Item: cutKey })],
    ['actions[0].Item.pk', (tx) => tx.put({ Item: { ...Key, pk: HALF } })],
    ['actions[0].Key.sk', (tx) => tx.update({ Key: cutKey, UpdateExpression: 'REMOVE n' })],
    ['actions[0].Key.id', (tx) => tx.delete({ TableName: 'other', Key: { id: HALF } })],
    ['actions[0].Key.sk', (tx) => tx.check({ Key: cutKey, ConditionExpression: 'attribute_exists(pk)' })],
    [
      'actions[0].ExpressionAttributeNames.#n',
      (tx) => tx.update({ Key, UpdateExpression: 'REMOVE #n', ExpressionAttributeNames: { '#n': HALF } }),
    ],
    ['Key.sk', (tx) => tx.get({ Key: cutKey })],
  ])('is refused in a key or a name, by a writer and by a handler: %s', async (path, call) => {
    const error = await recordOutbox()
      .outbox.transact(call)
      .catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'INVALID_CONFIGURATION', details: { path } })
    expect(error.message).toContain('`toWellFormed()`')
    expect(inspect(error)).not.toContain('secret')

    const { deliver } = recordConsumer(saver, { AnythingGoes: async (_, tx) => void (await call(tx)) })
    await expect(deliver(newEvent())).rejects.toThrow('`toWellFormed()`')
  })

  it("is refused in a put's key under the outbox's own key names", async () => {
    const { outbox } = recordOutbox({ keys: { partitionKey: 'id' } })
    await outbox.transact((tx) => tx.put({ Item: { id: 'a', sk: HALF } }))
    await expect(outbox.transact((tx) => tx.put({ Item: { id: HALF } }))).rejects.toThrow('`id` of action 0')
  })
})
