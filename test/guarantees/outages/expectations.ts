import { expect } from 'vitest'
import { readRows } from '../../support/cloud/rows.js'
import { SECOND } from '../set-up.js'
import type { OutageSetup } from './set-up.js'

interface SettledOptions {
  /** The most duplicates allowed, for all events together. @default 0 */
  readonly duplicates?: number
  /** For each event ID, how many of its duplicates don't count towards `duplicates`. @default - none */
  readonly allowedRepeats?: ReadonlyMap<string, number>
}

/** An upper bound for a delivery by the relay. Waiting for a sweep takes much longer. */
export const RELAY_DELAY: number = 30 * SECOND

/** A row gets these when a failure counts against its event. */
const FAILURE_ATTRIBUTES = ['obAttempts', 'obFailedAt', 'obError', 'obDiedAt', 'obDeaths']

/**
 * Checks what must be true after any outage: every write succeeded, every event arrived unchanged, no row is left
 * pending, and no failure counted against an event.
 */
export async function expectSettled(
  setup: OutageSetup,
  { duplicates: bound = 0, allowedRepeats = new Map() }: SettledOptions = {},
): Promise<void> {
  const { cloud, ledger, writer, watch } = setup
  await cloud.quiet()
  const { lost, phantom, altered, duplicates, arrived } = ledger.balance()
  expect({ lost, phantom, altered }).toEqual({ lost: [], phantom: [], altered: [] })
  expect(arrived).toBe(writer.written.length)
  const allowed = [...allowedRepeats].reduce(
    (sum, [eventId, repeats]) => sum + Math.min(repeats, ledger.arrivalsOf(eventId).length - 1),
    0,
  )
  expect(duplicates - allowed).toBeLessThanOrEqual(bound)

  const rows = await readRows(setup)
  expect(rows).toHaveLength(writer.written.length)
  expect(rows.filter(({ obStatus }) => obStatus !== 'PUBLISHED')).toEqual([])
  expect(rows.filter((row) => FAILURE_ATTRIBUTES.some((name) => name in row))).toEqual([])
  expect(watch.notices).toBe(0)

  expectWritesSucceeded(setup)
}

/** Checks that each transaction succeeded on its first try. */
export function expectWritesSucceeded({ writer, watch }: OutageSetup): void {
  expect(watch.commits).toEqual({ sent: writer.transactions, failed: 0 })
  expect(writer.transactions).toBeGreaterThan(0)
}

/** Checks that the bus first accepted each aggregate's events in the order of their commits. */
export function expectOrder({ writer, watch }: OutageSetup): void {
  const places = new Map([...new Set(watch.accepted)].map((eventId, place) => [eventId, place]))
  const last = new Map<string, number>()
  const reversed = writer.written.filter(({ eventId, aggregateId }) => {
    const place = places.get(eventId) ?? Number.NaN
    const before = last.get(aggregateId) ?? -1
    last.set(aggregateId, Math.max(place, before))
    return !(place > before)
  })
  expect(reversed).toEqual([])
}

/** Returns the cloud's milliseconds from an event's commit to its first arrival, or infinity if it has not arrived. */
export function arrivalDelay({ ledger, writer }: OutageSetup, eventId: string): number {
  const [first] = ledger.arrivalsOf(eventId)
  const written = writer.written.find((one) => one.eventId === eventId)
  return first === undefined || written === undefined ? Number.POSITIVE_INFINITY : first.at - written.at
}
