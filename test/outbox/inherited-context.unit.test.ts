import { describe, expect, it } from 'vitest'
import { defineConsumer, hmacContextSigner, type OutboxEvent, withTurns } from '../../lib/index.js'
import {
  eventBridgeEvent,
  type RecorderOptions,
  recordConsumer,
  recordOutbox,
} from '../../lib/testing/index.js'
import { orderPaid } from '../support/events.js'

type Context = Record<string, string>

const contextSigner = hmacContextSigner('k'.repeat(32))
const billing = defineConsumer('Billing', { events: [orderPaid], effects: 'transaction' })
const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
const acme = { tenant: 'acme', user: 'ada' }

const paid = (more: object = {}): OutboxEvent =>
  orderPaid.create({ aggregateId: 'o-1', data: { cents: 1, currency: 'EUR' }, ...more })
const contextsOf = (events: readonly { metadata: Record<string, unknown> }[]) =>
  events.map(({ metadata }) => metadata['context'])

/** Another sender's event can have a context that `create` would refuse. */
function envelopeWith(context: Context) {
  const envelope = eventBridgeEvent(paid())
  Object.assign(envelope.detail['metadata'] as object, { context })
  return envelope
}

describe("a handler's event", () => {
  const fromRequest = (context: Context) => ({ requestContext: () => ({ context }) })

  it.each<[string, Context, object, RecorderOptions, Context | undefined]>([
    ["inherits its cause's context", acme, {}, {}, acme],
    ['has no context if its cause has none', {}, {}, {}, undefined],
    ['keeps its own values', acme, { context: { user: 'job' } }, {}, { ...acme, user: 'job' }],
    ["keeps the request's values", acme, {}, fromRequest({ user: 'job' }), { ...acme, user: 'job' }],
    ['inherits the rest if it names the same tenant', acme, { context: { tenant: 'acme' } }, {}, acme],
    ['inherits nothing if it names another tenant', acme, { context: { tenant: 'b' } }, {}, { tenant: 'b' }],
    ['inherits nothing if its request does', acme, {}, fromRequest({ tenant: 'b' }), { tenant: 'b' }],
    ['inherits nothing if another key does', acme, { context: { tenantId: 'b' } }, {}, { tenantId: 'b' }],
    ['inherits from a cause without a tenant', { user: 'ada' }, { context: { tenant: 'acme' } }, {}, acme],
    [
      'inherits no credential, and no long value',
      { ...acme, apiKey: 'k', note: 'x'.repeat(257) },
      {},
      {},
      acme,
    ],
    ['inherits nothing with `cause: null`', acme, { cause: null }, {}, undefined],
    ['inherits only the `contextKeys`', acme, {}, { contextKeys: ['tenant'] }, { tenant: 'acme' }],
    ['inherits nothing with empty `contextKeys`', acme, {}, { contextKeys: [] }, undefined],
  ])('%s', async (_, ofCause, input, options, expected) => {
    const handlers = () => ({ OrderPaid: (_event, tx) => tx.publish(paid(input)) })
    const { deliver, events } = recordConsumer(billing, handlers, options)
    await deliver(envelopeWith(ofCause))
    expect(contextsOf(events)).toEqual([expected])
  })

  it('inherits from its own cause in a batch', async () => {
    const totals = defineConsumer('Totals', {
      events: [orderPaid],
      effects: 'transaction',
      batch: { maxEvents: 5 },
    })
    const { deliver, events } = recordConsumer(totals, (causes, tx) =>
      tx.publish(...causes.map((cause) => paid({ cause }))),
    )
    await deliver(paid({ context: acme }), paid({ context: { tenant: 'b' } }), paid())
    expect(contextsOf(events)).toEqual([acme, { tenant: 'b' }, undefined])
  })

  it('inherits in a `transact` inside `withTurns`', async () => {
    const { deliver, events } = recordConsumer(mail, (outbox) => ({
      OrderPaid: withTurns(async (_event, turn) => {
        await turn()
        await outbox.transact((tx) => tx.publish(paid()))
      }),
    }))
    await deliver(paid({ context: acme }))
    expect(contextsOf(events)).toEqual([acme])
  })
})

it.each([
  { isCauseSigned: true, verifies: true, signs: true, expected: acme },
  { isCauseSigned: true, verifies: true, signs: false, expected: undefined },
  { isCauseSigned: true, verifies: false, signs: true, expected: undefined },
  { isCauseSigned: true, verifies: false, signs: false, expected: undefined },
  { isCauseSigned: false, verifies: false, signs: true, expected: undefined },
])(
  'a verifying consumer accepts the event if its cause is signed: $isCauseSigned, its handler verifies: $verifies, and signs: $signs',
  async ({ isCauseSigned, verifies, signs, expected }) => {
    const writer = recordOutbox(isCauseSigned ? { contextSigner } : {})
    await writer.outbox.transact((tx) => tx.publish(paid({ context: acme })))
    const { outbox, events } = recordOutbox(signs ? { contextSigner } : {})
    const OrderPaid = () => outbox.transact((tx) => tx.publish(paid()))
    await recordConsumer(mail, { OrderPaid }, verifies ? { contextSigner } : {}).deliver(...writer.events)

    await recordConsumer(mail, { OrderPaid: () => undefined }, { contextSigner }).deliver(...events)
    expect(contextsOf(events)).toEqual([expected])
  },
)
