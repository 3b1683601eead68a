import { EventEmitter } from 'node:events'
import { PassThrough, Readable } from 'node:stream'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { defineConsumer, withTurns } from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderPaid, payment } from '../../support/events.js'
import { emittedWarnings } from '../../support/output.js'

const warnings = emittedWarnings()
const billing = defineConsumer('Billing', { events: [orderPaid], effects: 'transaction' })
const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })

it.each([
  ['an event', billing, () => payment('o-2')],
  ['an array of events', billing, async () => [payment('o-2')]],
  ['an event and has no transaction', mail, async () => payment('o-2')],
])('a handler that only returns %s gets a warning', async (_, definition, OrderPaid) => {
  await recordConsumer(definition as typeof billing, { OrderPaid }).deliver(payment('o-1'))
  expect(warnings()).toEqual([expect.stringMatching(/^OUTBOX_UNPUBLISHED_EVENT: .*`OrderPaid`.*tx\.publish/)])
})

it('a handler may return an event that it has published, or the one that it got', async () => {
  const [first, second] = [payment('o-2'), payment('o-3')]
  await recordConsumer(billing, () => ({
    OrderPaid: (event, tx) => {
      tx.publish(first)
      return [first, event]
    },
  })).deliver(payment('o-1'))
  await recordConsumer(mail, (outbox) => ({
    OrderPaid: () => outbox.transact((tx) => tx.publish(second)).then(() => second),
  })).deliver(payment('o-1'))
  expect(warnings()).toEqual([])
})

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

const WORK: Record<string, () => unknown> = {
  'a function': () => async () => undefined,
  'an Observable': () => new Observable(),
  'an Observable from an async function': async () => new Observable(),
  'an Effect of version 3': () => effectValue(EFFECT),
  'an Effect of version 4': () => effectValue({ '~effect/Effect': {} }),
  'a generator': steps,
  'an async generator': pages,
  'an array of promises': () => [1, 2].map(async (number) => number),
  'an array whose last element is an Observable': () => [undefined, 'sent', new Observable()],
}

const FAILURES: Record<string, () => unknown> = {
  'an error': () => refusal,
  'an error that it has caught': () => Promise.reject(new TypeError('Failed')).catch((error) => error),
  'an error from another realm': () => runInNewContext('new Error()'),
  'an error that is an Effect too': () => Object.assign(new Error(), EFFECT, { pipe() {} }),
  'a failed Exit': () => effectValue({ ...EFFECT, _tag: 'Failure', cause: {} }),
  'an array with an error': () => [1, refusal],
  'a rejection from allSettled': () => Promise.allSettled([1, Promise.reject(refusal)]),
  'a rejection whose reason is text': () => Promise.allSettled([Promise.reject('Refused')]),
  'one rejection': async () => (await Promise.allSettled([Promise.reject(refusal)]))[0],
  'failed items': () => ({ batchItemFailures: [{ itemIdentifier: 'a' }] }),
  'a statusCode of 500': () => ({ statusCode: 500 }),
  'an HTTP response of 503': () => ({ statusCode: 503, headers: {}, body: '', isBase64Encoded: false }),
}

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
  'a Response with the status 503': new Response(null, { status: 503 }),
  'a saved row with a statusCode of 503': { pk: 'CHECK#1', statusCode: 503, body: 'Down' },
  'an HTTP response of 200': { statusCode: 200, body: 'Sent' },
  'an HTTP response of 404': { statusCode: 404 },
  'no failed items': { batchItemFailures: [] },
  'an `error`': { data: null, error: refusal },
  '`ok: false`': { ok: false },
  '`success: false`': { success: false },
  'a `left`': { _tag: 'Left', left: refusal },
  'a decision to reject': { status: 'rejected', reason: 'Out of stock' },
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

const WARNING_CASES = [
  ...Object.entries(WORK).map(([title, run]) => [title, run, 'await its promise'] as const),
  ...Object.entries(FAILURES).map(([title, run]) => [title, run, 'Throw an error'] as const),
]

it.each(WARNING_CASES)('a handler that returns %s gets a warning with the fix', async (_, OrderPaid, fix) => {
  await recordConsumer(mail, { OrderPaid }).deliver(payment('o-1'))
  expect(warnings()).toEqual([expect.stringMatching(`^OUTBOX_IGNORED_RESULT: .*\`OrderPaid\`.*${fix}`)])
})

it.each(Object.entries(ORDINARY))(
  'a handler that returns %s succeeds without a warning',
  async (_, result) => {
    await recordConsumer(mail, { OrderPaid: () => result }).deliver(payment('o-1'))
    expect(warnings()).toEqual([])
  },
)

it('a handler in withTurns gets the warning', async () => {
  const OrderPaid = withTurns((_, turn) => turn().then(() => refusal))
  await recordConsumer(mail, { OrderPaid }).deliver(payment('o-1'))
  expect(warnings()).toEqual([expect.stringMatching(/^OUTBOX_IGNORED_RESULT: /)])
})

it('a batch handler gets the warning, and its transaction still commits', async () => {
  const batch = { maxEvents: 10 }
  const totals = defineConsumer('Totals', { events: [orderPaid], effects: 'transaction', batch })
  const { deliver, writes } = recordConsumer(totals, (events, tx) => {
    tx.put({ Item: { pk: 'TOTAL', sk: 'TOTAL' } })
    return { batchItemFailures: events.map(({ eventId }) => ({ itemIdentifier: eventId })) }
  })
  await deliver(payment('o-1'), payment('o-2'))
  expect(warnings()).toEqual([expect.stringMatching(/^OUTBOX_IGNORED_RESULT: /)])
  expect(writes).toMatchObject([{ Put: { Item: { pk: 'TOTAL', sk: 'TOTAL' } } }])
})
