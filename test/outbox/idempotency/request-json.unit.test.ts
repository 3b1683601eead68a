import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { recordOutbox } from '../../../lib/testing/index.js'
import { setUpOutbox } from '../../support/mocked-outbox.js'

const withInput = (input: unknown) => ({ idempotency: { key: 'alice:1', input } })

async function storedHash(input: unknown): Promise<string> {
  const { outbox, dynamodb, requests } = setUpOutbox()
  dynamodb.on(GetCommand).resolves({})
  await outbox.transact(() => undefined, withInput(input))
  return requests()[0]?.items[0]?.Put?.Item?.['obInputHash']
}

class Payment {
  readonly amount: number
  readonly note: string | undefined

  constructor(amount: number) {
    this.amount = amount
  }
}

class Transfer {
  readonly kind = 'transfer'
  readonly #amount = 5

  get amount(): number {
    return this.#amount
  }
}

class Refund {
  readonly kind = 'refund'
  readonly #amount = 5

  static amountOf(refund: Refund): number {
    return refund.#amount
  }
}

/** Compilers turn a private field into a WeakMap for older targets. */
const amounts = new WeakMap<object, number>()

class CompiledTransfer {
  readonly kind = 'transfer'

  amount(): number | undefined {
    return amounts.get(this)
  }
}

/** Fastify's `params` and `query` inherit from an empty object that has no prototype. */
const routeParameters = (values: object): object => Object.assign(Object.create(Object.create(null)), values)

describe('the idempotency input', () => {
  // A changed hash would refuse the repeat of a request from before the upgrade.
  it.each<[unknown, string]>([
    [null, 'fa990d20f1083a6dfede3a610da46c9dc725e59a48107a1d8d00a7c6ff23b738'],
    ['é "\\ \ud800 👋', '8b7e1eebcbdd30fe4a57b1be92a23d17533a1d122ada30ed6f97d47a30c62af8'],
    [
      ['pay', 1.5, -0, 1e21, true, null, [], {}],
      '6a1f1f63cb6f21a54f1f5add2cffb0ce1bd8d2975020f4066eacaad4ff4f0683',
    ],
    [
      { b: [{ z: 1, 10: 2, 9: 3, Z: 4 }], gone: undefined, a: '' },
      '98804ee3de4d34f55b94b2dd5d151b3681acc9e67c06f3493dc5d8bf3da98c89',
    ],
    [
      JSON.parse('{"__proto__":{"toJSON":1}}'),
      '13c8b417a24ac86c27b442a9d3f69d8a7523cef02e89aec040915d3a594be511',
    ],
    [
      Object.assign([1], { toJSON: () => 'other' }),
      'fefc443127db2b1007bc40e63e2685702f5fc8b0d399c539ce222c38d3381221',
    ],
    [
      Object.defineProperty({ a: 1 }, 'toJSON', { value: () => 'other' }),
      'bcc27c86a064a94cc3bda3836823b60d93699b1df839d1b6343de41e550265a6',
    ],
  ])('has the hash that release 0.3.0 stored (%#)', async (input, hash) => {
    expect(await storedHash(input)).toBe(hash)
  })

  it.each<[string, unknown, unknown]>([
    ["a router's parameters", routeParameters({ id: '1' }), { id: '1' }],
    ['an empty query', routeParameters({}), {}],
    ['an instance of a class', new Payment(5), { Payment: { amount: 5 } }],
    [
      'an instance of a subclass',
      new (class KeyedPayment extends Payment {
        pk = 'PAY#1'
      })(5),
      { KeyedPayment: { amount: 5, pk: 'PAY#1' } },
    ],
    ['an instance of a class without members', new (class NoArguments {})(), { NoArguments: {} }],
    ['a Date', { due: new Date(0) }, { due: '1970-01-01T00:00:00.000Z' }],
    ['a Buffer', Buffer.from('a'), { type: 'Buffer', data: [97] }],
  ])('can have %s, which counts as its JSON', async (_, value, json) => {
    expect(await storedHash(['pay', value])).toBe(await storedHash(['pay', json]))
  })

  it('tells two classes with the same fields apart, because the class can be the operation', async () => {
    class Repayment extends Payment {}
    expect(await storedHash(new Repayment(5))).not.toBe(await storedHash(new Payment(5)))
  })

  it('can have the values that JSON lacks, and tells them from all others', async () => {
    const lacking = [undefined, Number.NaN, JSON.parse('1e999'), JSON.parse('-1e999'), 1n, 2n]
    const similar = [null, 'undefined', 'NaN', { number: 'NaN' }, 1, '1', '1n', { bigint: '1' }]
    const values = [...lacking, ...similar].map((value) => ['pay', value])
    expect(new Set(await Promise.all(values.map(storedHash))).size).toBe(values.length)
  })

  it.each<[string, unknown]>([
    ['a Set', new Set([1])],
    ['a promise', Promise.resolve({ amount: 5 })],
    ['URLSearchParams', new URLSearchParams('amount=5')],
    ['a private field beside a public one', new Transfer()],
    ['a private field that only the class reads', new Refund()],
    ["a parent class's private field", new (class extends Refund {})()],
    ['a method, which can read hidden values', new CompiledTransfer()],
    ['a property that is not enumerable', Object.defineProperty(new Payment(5), 'to', { value: 'ada' })],
    ['a symbol key', Object.assign(new Payment(5), { [Symbol('to')]: 'ada' })],
    ['an inherited value beside its own', Object.assign(Object.create({ amount: 5 }), { to: 'ada' })],
    ['an invalid Date', new Date('31/12/2026')],
    ['an object that only inherits its values', Object.create(Object.create({ amount: 5 }))],
    ['a function', () => 5],
  ])('cannot have %s, because different requests would look alike', async (_, value) => {
    await expect(storedHash(['pay', value])).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      message: expect.stringContaining('Copy the values'),
      details: { path: 'idempotency.input[1]' },
    })
  })

  it('cannot have parts that are shared without end', async () => {
    let input: unknown = 'x'.repeat(100_000)
    for (let level = 0; level < 40; level += 1) input = [input, input]
    await expect(storedHash(input)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: 'idempotency.input' },
    })
  })

  it('can be larger than a transaction, and can share some parts', async () => {
    const address = { city: 'Leeds' }
    const file = 'x'.repeat(5_000_000)
    expect(await storedHash([file, address, address])).toBe(await storedHash([file, address, { ...address }]))
  })

  it('is refused without quoting a key that is data', async () => {
    await expect(storedHash({ roles: { 'robin@example.org': new Set() } })).rejects.toMatchObject({
      message: expect.not.stringContaining('robin'),
      details: { path: 'idempotency.input.roles.*' },
    })
  })

  it('cannot have an instance that contains itself', async () => {
    const payment = new Payment(5)
    await expect(storedHash(Object.assign(payment, { payment }))).rejects.toThrow(
      'an object that contains it',
    )
  })
})

describe('a result that is too large', () => {
  /** An object that fails the test if anything reads it more than `allowed` times. */
  function readAtMost(allowed: number) {
    let reads = 0
    return {
      get text() {
        if (++reads > allowed) throw new Error(`Read more than ${allowed} times`)
        return 'x'.repeat(20_000)
      },
    }
  }
  const doubled = (levels: number, core: unknown): unknown =>
    levels === 0 ? core : doubled(levels - 1, { left: core, right: core })
  const returning = (result: unknown) => recordOutbox().outbox.transact(() => result, withInput(1))

  it.each([
    ['20,000 references to one object', () => Array(20_000).fill(readAtMost(1000))],
    ['40 levels of shared references', () => doubled(40, readAtMost(1000))],
    ['a long text', () => ['x'.repeat(5_000_000), readAtMost(0)]],
    ['a long property name', () => [{ ['x'.repeat(5_000_000)]: 1 }, readAtMost(0)]],
  ])('is refused without reading all of it: %s', async (_, result) => {
    await expect(returning(result())).rejects.toMatchObject({
      code: 'INVALID_RESULT',
      message: expect.stringMatching(/^The result has at least \d+ bytes .* Return an ID/),
      details: { path: 'result', maximum: 400_000 },
    })
  })

  it('has its exact size in the error, if a transaction could hold that much', async () => {
    await expect(returning(['é'.repeat(1_000_000)])).rejects.toMatchObject({ details: { actual: 2_000_004 } })
  })
})

describe('a value from `JSON.rawJSON`', () => {
  const id = JSON.rawJSON('9007199254740993')

  it('is refused in a result, because it would come back as another value', async () => {
    const { outbox, writes } = recordOutbox()
    const saving = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: '-' } })
      return { id }
    }, withInput(1))
    await expect(saving).rejects.toMatchObject({
      code: 'INVALID_RESULT',
      message: expect.stringContaining('`JSON.rawJSON`'),
      details: { path: 'result.id' },
    })
    expect(writes).toEqual([])
  })

  it('is not confused with an object that has a member of that name', async () => {
    const result = { id: { rawJSON: '1' } }
    expect(await recordOutbox().outbox.transact(() => result, withInput(1))).toEqual(result)
  })

  it('keeps the hash that it has had in an input', async () => {
    expect(await storedHash({ id })).toBe(await storedHash({ id: { rawJSON: '9007199254740993' } }))
    expect(await storedHash({ id })).not.toBe(await storedHash({ id: JSON.rawJSON('9007199254740992') }))
  })
})
