import { EventEmitter } from 'node:events'
import { PassThrough, Readable } from 'node:stream'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { errorText } from '../../../lib/consumer/message/error-text.js'
import {
  defineConsumer,
  type Outbox,
  PermanentError,
  RetryLaterError,
  withTurns,
} from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderPaid, payment } from '../../support/events.js'

const events = [orderPaid]
const billing = defineConsumer('Billing', { events, effects: 'transaction' })
const totals = defineConsumer('Totals', { events, effects: 'transaction', batch: { maxEvents: 10 } })
const mail = defineConsumer('Mail', { events, effects: 'outside' })
const search = defineConsumer('Search', { events, effects: 'repeatable' })

const Item = { pk: 'TOTAL', sk: 'TOTAL' }
type Recorder = ReturnType<typeof recordConsumer>

/** Each kind of handler, whose result comes from `run`. Those that have `tx` write an item first. */
const HANDLERS: [string, boolean, (run: () => unknown) => Recorder][] = [
  ["an 'outside' handler", false, (OrderPaid) => recordConsumer(mail, { OrderPaid })],
  ["a 'repeatable' handler", false, (OrderPaid) => recordConsumer(search, { OrderPaid })],
  [
    'a handler in withTurns',
    false,
    (run) => recordConsumer(mail, { OrderPaid: withTurns((_, turn) => turn().then(run)) }),
  ],
  [
    'a handler with tx',
    true,
    (run) => recordConsumer(billing, { OrderPaid: (_, tx) => tx.put({ Item }) ?? run() }),
  ],
  ['a batch handler', true, (run) => recordConsumer(totals, (_, tx) => tx.put({ Item }) ?? run())],
]

/** Delivers one event, and says what became of it. */
async function fateIn({ deliver, retries, deadLetters, writes }: Recorder) {
  const error = await deliver(payment('o-1')).then(() => undefined, errorText)
  return {
    error,
    retries: retries.length,
    dead: deadLetters.map(({ reason }) => reason),
    writes: writes.length,
  }
}

const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Has the shape of an RxJS Observable. */
class Observable {
  subscribe() {}
  pipe() {}
}

/** Like all values of the Effect library, it has `pipe` and `toJSON`. */
const effectValue = (fields: object) => Object.assign(Object.create({ pipe() {}, toJSON() {} }), fields)
const EFFECT = { [Symbol.for('effect/Effect')]: {} }

function* steps() {
  yield 1
}

async function* pages() {
  yield 1
}

const refusal = new Error('Refused')

const refused = async () => Promise.reject(refusal)
const response = async (status: number) => new Response(null, { status })

const RETRY = undefined
const NOT_RUN = ['WorkNotRun', 'Await the work'] as const
const NOT_PUBLISHED = ['EventNotPublished', '`tx.publish`'] as const
const PARTLY = 'PartlyFailed'

/** What the handler returns, the reason if its event is a dead letter at once, and a part of the logged error. */
const FAILING: [string, () => unknown, string | undefined, string][] = [
  ['an error', () => refusal, RETRY, 'Refused'],
  ['an error that it has caught', () => refused().catch((error) => error), RETRY, 'Refused'],
  ['an error from another realm', () => runInNewContext('new Error("Far")'), RETRY, 'Far'],
  [
    'an error that is an Effect too',
    () => Object.assign(new Error('Tagged'), EFFECT, { pipe() {} }),
    RETRY,
    'Tagged',
  ],
  ['a RetryLaterError', () => new RetryLaterError('Throttled', { seconds: 60 }), RETRY, 'Throttled'],
  ['a PermanentError', () => new PermanentError('AddressRejected'), 'AddressRejected', 'AddressRejected'],
  ['a failed Exit', () => effectValue({ ...EFFECT, _tag: 'Failure', cause: {} }), RETRY, '`Exit`'],
  ['a Response of 400', () => response(400), RETRY, 'ReturnedFailure: The handler returned a `Response`'],
  ['a Response of 404', () => response(404), RETRY, 'If the event needs no retry, return nothing'],
  ['a Response of 409', () => response(409), RETRY, 'status 409'],
  ['a Response of 429', () => response(429), RETRY, 'status 429'],
  ['a Response of 503', () => response(503), RETRY, 'status 503'],
  ['a statusCode of 500', () => ({ statusCode: 500 }), RETRY, '`statusCode` 500'],
  [
    "an HTTP function's 503",
    () => ({ statusCode: 503, headers: {}, body: '', isBase64Encoded: false }),
    RETRY,
    '503',
  ],
  ['failed items', () => ({ batchItemFailures: [{ itemIdentifier: 'a' }] }), RETRY, '`batchItemFailures`'],
  ['one rejection', async () => (await Promise.allSettled([refused()]))[0], RETRY, 'Refused'],
  ['a rejection whose reason is text', () => Promise.allSettled([Promise.reject('No')]), RETRY, 'No'],
  ['promises that all reject', () => [refused(), nextTick().then(refused)], RETRY, 'Refused'],
  ['promises of failed Responses', () => [response(503), response(429)], RETRY, 'status 503'],
  ['a failure beside an empty list', () => [[], [refused()]], RETRY, 'Refused'],
  ['promises of which one rejects late', () => [response(200), nextTick().then(refused)], PARTLY, 'Refused'],
  [
    'lists of promises of which one rejects',
    () => [[nextTick()], [nextTick(), refused()]],
    PARTLY,
    'Refused',
  ],
  ['a list with an error', () => ['sent', refusal], PARTLY, 'Refused'],
  ['allSettled with a rejection', () => Promise.allSettled([1, refused()]), PARTLY, 'Refused'],
  ['allSettled with a failed Response', () => Promise.allSettled([200, 503].map(response)), PARTLY, '503'],
  ['a function', () => async () => undefined, ...NOT_RUN],
  ['an Observable', () => new Observable(), ...NOT_RUN],
  ['an Observable from an async function', async () => new Observable(), ...NOT_RUN],
  ['an Effect of version 3', () => effectValue(EFFECT), ...NOT_RUN],
  ['an Effect of version 4', () => effectValue({ '~effect/Effect': {} }), ...NOT_RUN],
  ['a generator', steps, ...NOT_RUN],
  ['the `map` of an iterator', () => [1].values().map(String), ...NOT_RUN],
  ['an async generator', pages, ...NOT_RUN],
  ['a list whose last element is an Observable', () => [undefined, 'sent', new Observable()], ...NOT_RUN],
  ['a new event', () => payment('o-2'), ...NOT_PUBLISHED],
  ['a list of new events', async () => [payment('o-2')], ...NOT_PUBLISHED],
]

class Customer {
  statusCode = 500
  subscribe() {}
  next() {}
}

const throwingGetter = (name: string) => ({
  get [name]() {
    throw refusal
  },
})

function revokedProxy() {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  return proxy
}

const circle: unknown[] = []
circle.push(circle)

const ORDINARY: Record<string, unknown> = {
  nothing: undefined,
  null: null,
  false: false,
  'the number 500': 500,
  text: 'error',
  'an empty array': [],
  'the results of Promise.all': [undefined, { id: 1 }, 'sent'],
  'only fulfilled results of allSettled': [{ status: 'fulfilled', value: 1 }],
  "an SDK's output": { $metadata: { httpStatusCode: 200 }, Failed: [], StatusCode: 202 },
  'a stream': Readable.from([]),
  'a duplex stream': new PassThrough(),
  'a web stream': new ReadableStream(),
  'an event emitter': new EventEmitter(),
  'a Response': new Response(),
  'a Response of 304': new Response(null, { status: 304 }),
  'promises that resolve': [response(200), Promise.resolve()],
  'an array with holes': new Array(2),
  'an array that contains itself': circle,
  'a saved row with a statusCode of 503': { pk: 'CHECK#1', statusCode: 503, body: 'Down' },
  'an HTTP response of 200': { statusCode: 200, body: 'Sent' },
  'an HTTP response of 404': { statusCode: 404 },
  'no failed items': { batchItemFailures: [] },
  'an `error`': { data: null, error: refusal },
  '`ok: false`': { ok: false },
  '`success: false`': { success: false },
  'a `left`': { _tag: 'Left', left: refusal },
  'a decision to reject': { status: 'rejected', reason: 'Out of stock' },
  'a list of decisions': [{ status: 'approved' }, { status: 'rejected', reason: 'Out of stock' }],
  'rejected rows': [{ id: 1, status: 'rejected', reason: 'Out of stock' }],
  'an entity with the methods `subscribe` and `next`': new Customer(),
  "Effect's Option": effectValue({ ...EFFECT, _tag: 'Some', value: 1 }),
  "Effect's Chunk": effectValue({ length: 0 }),
  'a successful Exit': effectValue({ ...EFFECT, _tag: 'Success', value: 1 }),
  'a Map': new Map([['error', refusal]]),
  "a Map's keys": new Map().keys(),
  'a Date': new Date(),
  'a Buffer': Buffer.from('sent'),
  'an object without a prototype': Object.create(null),
  'an object whose `pipe` throws': throwingGetter('pipe'),
  'an object whose `statusCode` throws': throwingGetter('statusCode'),
  'an array with a revoked proxy': [revokedProxy()],
}

describe.each(HANDLERS)('%s', (_, hasTx, setUp) => {
  it.each(FAILING)('fails its event if it returns %s', async (_, run, reason, logged) => {
    // A failure discards what `tx` has written, so a retry repeats nothing.
    const isRetried = reason === RETRY || (reason === PARTLY && hasTx)
    expect(await fateIn(setUp(run))).toEqual({
      error: expect.stringContaining(logged),
      retries: isRetried ? 1 : 0,
      dead: isRetried ? [] : [reason],
      writes: 0,
    })
  })

  it.each(Object.entries(ORDINARY))('succeeds if it returns %s', async (_, result) => {
    expect(await fateIn(setUp(() => result))).toEqual({ retries: 0, dead: [], writes: hasTx ? 1 : 0 })
  })
})

describe('a returned list', () => {
  it('is awaited before its writes commit', async () => {
    const { deliver, writes } = recordConsumer(billing, {
      OrderPaid: (_, tx) => ['a', 'b'].map((pk) => nextTick().then(() => tx.put({ Item: { ...Item, pk } }))),
    })
    await deliver(payment('o-1'))
    expect(writes).toHaveLength(2)
  })

  it('is awaited to its end after a failure, and the error counts the failed calls', async () => {
    let isSent = false
    const send = () => nextTick().then(() => (isSent = true))
    const { error } = await fateIn(recordConsumer(mail, { OrderPaid: () => [refused(), send(), refused()] }))
    expect(isSent).toBe(true)
    expect(error).toContain('2 of the 3 calls')
  })
})

it("a batch handler's `batchItemFailures` fail only their own events", async () => {
  const { deliver, retries, writes } = recordConsumer(totals, (run, tx) => {
    for (const { aggregateId } of run) tx.put({ Item: { ...Item, pk: aggregateId } })
    const failed = run.filter(({ aggregateId }) => aggregateId === 'bad')
    return { batchItemFailures: failed.map(({ eventId }) => ({ itemIdentifier: eventId })) }
  })
  await expect(deliver(...['a', 'bad', 'c'].map((id) => payment(id)))).rejects.toThrow('`batchItemFailures`')
  expect(retries).toHaveLength(1)
  expect(writes).toMatchObject([{ Put: { Item: { pk: 'a' } } }, { Put: { Item: { pk: 'c' } } }])
})

describe('a returned event', () => {
  const idempotency = { key: 'next:o-1', input: null }
  const withOutbox = (run: (outbox: Outbox) => unknown) =>
    recordConsumer(mail, (outbox) => ({ OrderPaid: () => run(outbox) }))

  it('may be one that the handler got, or has published through its `tx`', async () => {
    const next = payment('o-2')
    const recorder = recordConsumer(billing, () => ({
      OrderPaid: (event, tx) => tx.publish(next) ?? [next, event],
    }))
    await recorder.deliver(payment('o-1'))
    expect(recorder.events).toHaveLength(1)
  })

  it("may be one whose item the handler has put into its own library's transaction", async () => {
    const next = payment('o-2')
    const recorder = withOutbox((outbox) =>
      outbox
        .batch()
        .add(next)
        .items()
        .then(() => next),
    )
    expect(await fateIn(recorder)).toMatchObject({ error: undefined })
  })

  it('may be one that a `transact` has published, or has skipped as a repeat', async () => {
    const recorder = withOutbox(async (outbox) => {
      const next = payment('o-2')
      await outbox.transact((tx) => tx.publish(next), { idempotency })
      return next
    })
    await recorder.deliver(payment('o-1'), payment('o-1'))
    expect(recorder.events).toHaveLength(1)
  })

  it('fails if the handler has only published another one, or has created it after a repeat', async () => {
    const recorder = withOutbox(async (outbox) => {
      await outbox.transact((tx) => tx.publish(payment('o-2')), { idempotency })
      return payment('o-3')
    })
    await fateIn(recorder)
    expect((await fateIn(recorder)).dead).toEqual(['EventNotPublished', 'EventNotPublished'])
  })
})
