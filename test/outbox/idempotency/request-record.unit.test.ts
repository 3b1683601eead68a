import { GetCommand, TransactGetCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import {
  createConsumer,
  defineConsumer,
  defineEvent,
  mayHaveCommitted,
  type RequestContext,
  type Transaction,
} from '../../../lib/index.js'
import { decryptResult } from '../../../lib/outbox/idempotency/encrypted-result.js'
import { eventBridgeEvent, recordOutbox, sqsEvent } from '../../../lib/testing/index.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled, setUpOutbox } from '../../support/mocked-outbox.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'

capturedOutput()
// These tests pass one `idempotency` object with different callbacks, which gets a warning.
emittedWarnings()
const paid = defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: z.object({}) })
const payment = () => paid.create({ aggregateId: '1', data: {} })
const withInput = (input: unknown) => ({ idempotency: { key: 'alice:1', input } })
const once = withInput({ pay: '1' })

function pay(tx: Transaction) {
  const event = payment()
  tx.put({ Item: { pk: 'ORDER#1', sk: 'ORDER' } })
  tx.publish(event)
  return { eventId: event.eventId }
}

function alreadyPaid(): never {
  throw new Error('already paid')
}

/** The record that a first call with this result stores. */
async function recordOf(result: unknown, requestContext?: () => RequestContext) {
  const { outbox, dynamodb, requests } = setUpOutbox({ requestContext })
  dynamodb.on(GetCommand).resolves({})
  await outbox.transact(() => result, once)
  return requests()[0]?.items[0]?.Put?.Item ?? {}
}

it.each([
  [undefined, ['obExpiresAt', 'expiresAt']],
  ['obExpiresAt', ['obExpiresAt']],
  ['ttl', ['ttl']],
])('with the `ttlAttribute` %s, a record expires after a day by %j', async (ttlAttribute, names) => {
  const { outbox, dynamodb, requests } = setUpOutbox({ ttlAttribute })
  dynamodb.on(GetCommand).resolves({})
  await outbox.transact(() => 1, once)
  const numbers = Object.entries(requests()[0]?.items[0]?.Put?.Item ?? {}).filter(
    ([, value]) => typeof value === 'number',
  )
  expect(numbers).toEqual(names.map((name) => [name, Date.parse('2026-12-01T12:00:00Z') / 1000]))
})

describe('a repeated request', () => {
  it('returns the first result, and writes nothing, even if work would now throw', async () => {
    const { outbox, events, writes } = recordOutbox()
    const first = await outbox.transact(pay, once)
    const work = vi.fn(alreadyPaid)
    expect(await outbox.transact(work, once)).toEqual(first)
    expect([work.mock.calls.length, events.length, writes.length]).toEqual([0, 1, 1])
  })

  it.each([
    ['throws', alreadyPaid],
    ['writes', pay],
    ['writes nothing', () => 'nothing to do'],
  ])(
    "returns the first call's result if that commits while the repeat's work runs and %s",
    async (_, work) => {
      const { outbox, events } = recordOutbox()
      let release = (): void => undefined
      const released = new Promise<void>((resolve) => (release = resolve))
      const repeat = outbox.transact<unknown>((tx) => released.then(() => work(tx)), once)
      const first = await outbox.transact(pay, once)
      release()
      expect(await repeat).toEqual(first)
      expect(events).toHaveLength(1)
    },
  )

  it('gets the result of a call that added no writes', async () => {
    const { outbox } = recordOutbox()
    await outbox.transact(() => 'declined', once)
    expect(await outbox.transact(pay, once)).toBe('declined')
  })

  it('is a new request once the record has expired', async () => {
    const clock = new FakeClock()
    const { outbox, events } = recordOutbox({ clock })
    for (const wait of [0, 59_999, 1]) {
      clock.advance(wait)
      await outbox.transact(pay, { idempotency: { ...once.idempotency, ttlSeconds: 60 } })
    }
    expect(events).toHaveLength(2)
  })

  it('does not commit if its work outlasts the record of the first call', async () => {
    const clock = new FakeClock()
    const { outbox, events } = recordOutbox({ clock })
    const briefly = { idempotency: { ...once.idempotency, ttlSeconds: 60 } }
    let release = (): void => undefined
    const released = new Promise<void>((resolve) => (release = resolve))
    const repeat = outbox.transact((tx) => released.then(() => pay(tx)), briefly)
    const first = await outbox.transact(pay, briefly)
    clock.advance(61_000)
    release()
    expect(await repeat).toEqual(first)
    expect(events).toHaveLength(1)
  })

  it('reads the record consistently, so that work does not run again just after a commit', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(GetCommand).resolves({})
    await outbox.transact(pay, once)
    expect(dynamodb.commandCalls(GetCommand, { ConsistentRead: true })).toHaveLength(1)
  })

  it('runs if the first call failed', async () => {
    const { outbox, events } = recordOutbox()
    await expect(outbox.transact(alreadyPaid, once)).rejects.toThrow('already paid')
    await outbox.transact(pay, withInput('other'))
    expect(events).toHaveLength(1)
  })
})

describe('a repeat with another context', () => {
  function setUp() {
    let current: RequestContext = {}
    const { outbox } = recordOutbox({ requestContext: () => current })
    return (context: Record<string, string>, result: string | undefined, key = 'k') => {
      current = { context }
      return outbox.transact(() => result, { idempotency: { key, input: 1 } })
    }
  }

  it.each([
    ['tenant', 'invoice of secret-a'],
    ['tenantId', 'invoice of secret-a'],
    ['tenant', undefined],
  ])('is refused if its `%s` differs (the result is %s)', async (name, result) => {
    const call = setUp()
    await call({ [name]: 'secret-a' }, result)
    await expect(call({ [name]: 'secret-b' }, 'second')).rejects.toMatchObject({
      code: 'IDEMPOTENCY_KEY_REUSED',
      details: { path: 'idempotency.key' },
      message: expect.stringMatching(/^(?!.*secret).*Add the tenant to the key/),
    })
  })

  it('gets the result if the tenant is the same, or one of the calls has none', async () => {
    const call = setUp()
    await call({ tenant: 'a', requestId: '1' }, 'first')
    await call({}, 'without', 'other key')
    expect(await call({ tenant: 'a', requestId: '2' }, 'second')).toBe('first')
    expect(await call({}, 'second')).toBe('first')
    expect(await call({ tenant: 'b' }, 'second', 'other key')).toBe('without')
  })
})

describe('the stored record', () => {
  function repeat(Item: object, options = once) {
    const { outbox, dynamodb } = setUpOutbox({ requestContext: () => ({ context: { tenant: 'acme' } }) })
    dynamodb.on(GetCommand).resolves({ Item: { ...Item } })
    return outbox.transact(alreadyPaid, options)
  }
  const REUSED = { code: 'IDEMPOTENCY_KEY_REUSED', details: { path: 'idempotency.input' } }

  it('shows neither the result nor the tenant, but a repeat can read the result', async () => {
    const record = await recordOf({ token: 'shown-once' }, () => ({ context: { tenant: 'acme' } }))
    expect(Object.values(record).map(String).join()).not.toMatch(/shown-once|acme/)
    expect(await repeat(record)).toEqual({ token: 'shown-once' })
    await expect(repeat(record, withInput('other'))).rejects.toMatchObject(REUSED)
  })

  it('has no hash that opens its result', async () => {
    const [record, withoutResult] = [await recordOf('token'), await recordOf(undefined)]
    for (const hash of [record['sk'], withoutResult['obInputHash']])
      expect(decryptResult(record['obEncryptedResult'], Buffer.from(hash, 'hex'))).toBeUndefined()
  })

  it('has other bytes each time, because a key can be used again after it has expired', async () => {
    const [first, second] = [await recordOf('token'), await recordOf('token')]
    expect(first['obEncryptedResult']).not.toEqual(second['obEncryptedResult'])
  })

  it('has no `obInputHash` beside a result, so code for format 10 refuses the repeat', async () => {
    expect(await recordOf('token')).not.toHaveProperty('obInputHash')
  })

  it('answers no repeat if its result was altered', async () => {
    const record = await recordOf('token')
    record['obEncryptedResult'][14] ^= 1
    await expect(repeat(record)).rejects.toMatchObject(REUSED)
  })

  it.each([
    [{ obResult: '{"id":7}' }, { id: 7 }],
    [{}, undefined],
  ])('of format 10 still answers its repeat, and refuses other input: %j', async (stored, result) => {
    // Release 0.3.0 stored this hash for the input `null`.
    const obInputHash = 'fa990d20f1083a6dfede3a610da46c9dc725e59a48107a1d8d00a7c6ff23b738'
    const record = { outboxItem: 'request', obValidUntil: '2099-01-01T00:00:00.000Z', obInputHash, ...stored }
    expect(await repeat(record, withInput(null))).toEqual(result)
    await expect(repeat(record, withInput(1))).rejects.toMatchObject(REUSED)
  })
})

describe('the idempotency input', () => {
  it('ignores the order of properties, and undefined ones', async () => {
    const { outbox } = recordOutbox()
    await outbox.transact(() => 1, withInput({ a: [{ x: 1, y: 2 }], b: null }))
    expect(await outbox.transact(() => 2, withInput({ c: undefined, b: null, a: [{ y: 2, x: 1 }] }))).toBe(1)
  })

  it.each([
    [1, '1'],
    [null, ''],
    [
      [1, 2],
      [2, 1],
    ],
    [[], {}],
    ['\ud800', '\ud801'],
    [JSON.parse('{"__proto__":1}'), {}],
    [{ 'a":1,"b': 2 }, { a: 1, b: 2 }],
  ])('is refused if it changes from %j to %j', async (first, second) => {
    const { outbox, events } = recordOutbox()
    await outbox.transact(pay, withInput(first))
    await expect(outbox.transact(pay, withInput(second))).rejects.toMatchObject({
      code: 'IDEMPOTENCY_KEY_REUSED',
    })
    expect(events).toHaveLength(1)
  })

  it('lets one of two concurrent calls commit, and refuses the one with other input', async () => {
    const { outbox } = recordOutbox()
    const calls = await Promise.allSettled([1, 2].map((input) => outbox.transact(pay, withInput(input))))
    expect(calls).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'IDEMPOTENCY_KEY_REUSED' } }])
  })

  it('is read before work can change it', async () => {
    const { outbox } = recordOutbox()
    const input = [1]
    await outbox.transact(() => input.push(2), withInput(input))
    expect(await outbox.transact(() => 0, withInput([1]))).toBe(2)
  })

  it.each(
    [
      [new Map(), 'idempotency.input'],
      [{ at: Symbol('now') }, 'idempotency.input.at'],
      [JSON.parse(`${'['.repeat(50_000)}${']'.repeat(50_000)}`), 'idempotency.input'],
    ].map(([input, path]) => ({ input: () => input, path })),
  )('must be JSON: $path (%#)', async ({ input, path }) => {
    const call = recordOutbox().outbox.transact(alreadyPaid, withInput(input()))
    await expect(call).rejects.toMatchObject({ code: 'INVALID_CONFIGURATION', details: { path } })
  })
})

describe('the result of an idempotent request', () => {
  it.each([
    [undefined],
    [null],
    [''],
    [0],
    [-0],
    [false],
    [{ z: [1.5], a: { gone: undefined } }],
    ['x'.repeat(399_998)],
  ])('is the same for the first call and a repeat: %#', async (result) => {
    const { outbox } = recordOutbox()
    const first = await outbox.transact(() => result, once)
    expect(JSON.stringify(first)).toBe(JSON.stringify(result))
    expect(await outbox.transact(alreadyPaid, once)).toStrictEqual(first)
  })

  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  it.each([
    ['result.at', { at: new Date(0) }],
    ['result', Number.NaN],
    ['result[0]', [undefined]],
    ['result[0]', Array(1)],
    ['result.id', { id: 1n }],
    ['result.toJSON', { toJSON: () => 1 }],
    ['result', new (class Order {})()],
    ['result.self', cycle],
    ['result', 'é'.repeat(200_000)],
  ])(
    'is refused before anything is written if JSON would change it, or it is too large: %s (%#)',
    async (path, result) => {
      const { outbox, events } = recordOutbox()
      const call = outbox.transact((tx) => pay(tx) && result, once)
      await expect(call).rejects.toMatchObject({ code: 'INVALID_RESULT', details: { path } })
      expect(events).toEqual([])
    },
  )

  it('can be anything without a key', async () => {
    const result = new Date()
    expect(await recordOutbox().outbox.transact(() => result, { idempotency: undefined })).toBe(result)
  })
})

describe("the record counts towards a transaction's limits", () => {
  const putting = (count: number, text: string) => (tx: Transaction) => {
    for (let index = 0; index < count; index += 1) tx.put({ Item: { pk: `${index}`, sk: 'a', text } })
    return text
  }

  it('of 100 actions', async () => {
    const { outbox } = recordOutbox()
    await expect(outbox.transact(putting(100, ''), once)).rejects.toThrow(
      '101 actions, including its events and the record of its idempotency key',
    )
    await outbox.transact(putting(99, ''), once)
  })

  it('of 4 MB', async () => {
    const { outbox } = recordOutbox()
    const work = putting(10, 'x'.repeat(390_000))
    await expect(outbox.transact(work, once)).rejects.toMatchObject({ code: 'TRANSACTION_TOO_LARGE' })
    await outbox.transact(work)
  })
})

describe('after a failed commit', () => {
  function setUpFailing(error: Error) {
    const setup = setUpOutbox()
    setup.dynamodb.on(GetCommand).resolves({})
    setup.dynamodb.on(TransactWriteCommand).rejects(error)
    const recordRead = setup.dynamodb.on(TransactGetCommand)
    recordRead.resolves({ Responses: [{}] })
    return { ...setup, recordRead, found: async () => ({ Responses: [{ Item: await recordOf('first') }] }) }
  }
  const [FAILED, CONFLICT] = ['ConditionalCheckFailed', 'TransactionConflict']

  it.each([
    [FAILED, 'None', FAILED],
    [FAILED, 'None', CONFLICT],
    ['None', FAILED, FAILED],
    [CONFLICT, 'None', FAILED],
    ['ThrottlingError', 'None', FAILED],
  ])("another call's stored result is returned if the reasons are %s, %s, %s", async (...reasons) => {
    const { outbox, recordRead, found } = setUpFailing(canceled(...reasons))
    recordRead.callsFake(found)
    expect(await outbox.transact(pay, once)).toBe('first')
  })

  it('the call waits for a transaction that is still writing the record, and returns its result', async () => {
    const { outbox, recordRead, found } = setUpFailing(canceled(FAILED, 'None', CONFLICT))
    recordRead.rejectsOnce(canceled(CONFLICT)).callsFake(found)
    expect(await outbox.transact(pay, once)).toBe('first')
  })

  it.each([FAILED, CONFLICT])(
    '%s on the record itself is a CONFLICT that names no action',
    async (reason) => {
      const error = await setUpFailing(canceled('None', 'None', reason))
        .outbox.transact(pay, once)
        .catch((thrown) => thrown)
      expect([error.code, error.details]).toEqual(['CONFLICT', { path: 'idempotency.key' }])
    },
  )

  it("the read's error is thrown if the record cannot be read, because the first error may be wrong", async () => {
    const { outbox, recordRead } = setUpFailing(canceled(FAILED, 'None', 'None'))
    recordRead.rejects(new Error('unreadable'))
    await expect(outbox.transact(pay, once)).rejects.toThrow('unreadable')
    await expect(outbox.transact(alreadyPaid, once)).rejects.toThrow('unreadable')
  })

  it('the remaining attempts run although the record cannot be read', async () => {
    const { outbox, dynamodb, recordRead } = setUpFailing(new Error('unused'))
    dynamodb
      .on(TransactWriteCommand)
      .rejectsOnce(canceled(FAILED, 'None', 'None'))
      .resolves({})
    recordRead.rejects(new Error('unreadable'))
    expect(await outbox.transact(pay, { ...once, attempts: 2 })).toHaveProperty('eventId')
  })

  it('an unknown outcome stays unknown if the key has meanwhile been used with other input', async () => {
    const { outbox, recordRead } = setUpFailing(new Error('no response'))
    recordRead.resolves({ Responses: [{ Item: { obValidUntil: '2099', obInputHash: 'other' } }] })
    expect(await outbox.transact(pay, once).catch(mayHaveCommitted)).toBe(true)
  })

  it('an unknown outcome stays unknown if the record cannot be read', async () => {
    const { outbox, recordRead } = setUpFailing(new Error('no response'))
    recordRead.rejects(new Error('unreadable'))
    expect(await outbox.transact(pay, once).catch(mayHaveCommitted)).toBe(true)
  })
})

it("an idempotent request in a consumer's handler enqueues once, with the consumed event as the cause", async () => {
  const { outbox, events } = recordOutbox()
  const cause = payment()
  const payments = defineConsumer('Payments', { events: [paid], effects: 'repeatable' })
  const handler = createConsumer(payments, {
    Paid: () => outbox.transact(() => outbox.enqueue(payment()), once),
  })
  for (const _ of [1, 2])
    await handler(sqsEvent([eventBridgeEvent(cause)]), { getRemainingTimeInMillis: () => 60_000 })
  expect(events).toMatchObject([{ metadata: { causationId: cause.eventId } }])
})

it('a nested idempotent request commits once, although the outer transaction fails', async () => {
  const { outbox, events } = recordOutbox()
  const outer = () => outbox.transact(() => outbox.transact(pay, once).then(alreadyPaid))
  for (const _ of [1, 2]) await expect(outer()).rejects.toThrow('already paid')
  expect(events).toHaveLength(1)
})
