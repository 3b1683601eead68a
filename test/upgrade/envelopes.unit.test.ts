// Sends each kind of envelope to each kind of consumer, in 0.6.0, 0.7.0 and today's code.
import { describe, expect, it, vi } from 'vitest'
import * as z from 'zod'
import * as library from '../../lib/index.js'
import * as testing from '../../lib/testing/index.js'
import { releaseModules } from '../support/earlier-releases.js'

// The test kit warns that an ordered consumer gets events without a version.
vi.spyOn(process, 'emitWarning').mockImplementation(() => {})

const today = { ...library, ...testing }
type Release = typeof today

const ENVELOPE_ID = '6a7e8feb-b491-4cf7-a9f1-bf3703467718'
const ORDER = { version: 1, aggregateType: 'Order', schema: z.looseObject({}) }

type Envelope = ReturnType<typeof testing.eventBridgeEvent>
const withParcel = (own: Envelope) => ({ ...own.detail, parcel: 'p' })

/** `Other` has no definition. `Packed` has one with an `aggregateIdPath`, and `Paid` one without. */
const ENVELOPES: Record<string, (own: Envelope) => object> = {
  own: (own) => own,
  'detail only': (own) => own.detail,
  renamed: (own) => ({ ...own, 'detail-type': 'Other' }),
  'renamed to a plain type': (own) => ({ ...own, 'detail-type': 'Packed' }),
  'renamed to an outbox type': (own) => ({ ...own, 'detail-type': 'Paid' }),
  copied: (own) => ({ ...own, 'detail-type': 'Other', detail: withParcel(own) }),
  'copied to a plain type': (own) => ({ ...own, 'detail-type': 'Packed', detail: withParcel(own) }),
  'copied to an outbox type': (own) => ({ ...own, 'detail-type': 'Paid', detail: withParcel(own) }),
  'hand-made': (own) => ({ 'detail-type': 'Other', detail: own.detail }),
  'hand-made copy': (own) => ({ 'detail-type': 'Other', detail: withParcel(own) }),
  plain: (own) => ({ ...own, 'detail-type': 'Packed', detail: { parcel: 'p' } }),
  'unknown plain': (own) => ({ ...own, 'detail-type': 'Other', detail: { metadata: {}, data: {} } }),
}

const CONSUMERS = {
  default: {},
  ordered: { order: 'fromFirst' },
  '*': { allEvents: true },
  "ordered '*'": { order: 'fromFirst', allEventsOf: 'Order' },
} as const

/** What becomes of each envelope, by rows such as `flat, renamed, ordered`. */
async function outcomes(release: Release): Promise<Record<string, string>> {
  const { defineEvent, defineConsumer, eventBridgeEvent, recordConsumer, sqsEvent } = release
  const rows: Record<string, string> = {}
  for (const shape of [undefined, 'flat'] as const) {
    const placed = defineEvent('Placed', { ...ORDER, shape })
    const packed = defineEvent('Packed', { ...ORDER, aggregateIdPath: 'parcel' })
    const events = [placed, packed, defineEvent('Paid', ORDER)]
    const event = placed.create({ aggregateId: 'o-1', aggregateVersion: 1, data: {} })
    for (const [kind, build] of Object.entries(ENVELOPES))
      for (const [name, settings] of Object.entries(CONSUMERS)) {
        let handled: string | undefined
        const handle = ({ eventType, eventId, aggregateId }: library.ConsumedEvent, _tx: unknown) => {
          handled = `${eventType} of ${aggregateId}, by the ${eventId === ENVELOPE_ID ? 'envelope' : 'event'}'s ID`
        }
        const { handler, retries, deadLetters } = recordConsumer(
          defineConsumer('Audit', { events, effects: 'transaction', ...settings }),
          {
            Placed: handle,
            Packed: handle,
            Paid: handle,
            ...(name.includes('*') && { '*': handle }),
          } as never,
        )
        await handler(sqsEvent([build({ ...eventBridgeEvent(event), id: ENVELOPE_ID }) as Envelope]))
        const unhandled = deadLetters.length > 0 ? 'dead' : retries.length > 0 ? 'retried' : 'skipped'
        rows[`${shape ?? 'standard'}, ${kind}, ${name}`] = handled ?? unhandled
      }
  }
  return rows
}

const outcomesOf = async (version: string) =>
  outcomes(await releaseModules<Release>(version, ['lib/index', 'lib/testing/index']))

describe("today's consumers", async () => {
  const [sixth, seventh, now] = [await outcomesOf('0.6.0'), await outcomesOf('0.7.0'), await outcomes(today)]
  const renamed = Object.keys(CONSUMERS).map((name) => `standard, renamed, ${name}`)
  const copies = ['standard, copied', 'flat, copied', 'flat, renamed'].flatMap((kind) => [
    `${kind}, *`,
    `${kind}, ordered '*'`,
  ])

  it.each(renamed)('handle an unchanged detail under another type, as 0.6.0 did: %s', (row) => {
    expect([sixth[row], now[row]]).toEqual(Array(2).fill("Placed of o-1, by the event's ID"))
  })

  it.each(copies)("give the handler '*' a copy under its own type and ID: %s", (row) => {
    expect(now[row]).toBe("Other of o-1, by the envelope's ID")
  })

  it('treat every other envelope as 0.7.0 did', () => {
    const changed = Object.keys(now).filter((row) => now[row] !== seventh[row])
    expect(changed.sort()).toEqual([...renamed, ...copies].sort())
  })
})
