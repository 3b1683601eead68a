import type { Followers } from '../../../lib/delivery/outcome.js'
import type { PendingRow } from '../../../lib/delivery/pending-row.js'
import { type DeliveryResult, Sender } from '../../../lib/delivery/sender.js'
import { FakeClock } from '../fake-clock.js'
import { idOf } from './rows.js'
import { type Script, ScriptedDestination } from './scripted-destination.js'

export const CALL_TIMEOUT = 5_000

export interface Run extends DeliveryResult {
  readonly destination: ScriptedDestination
  readonly clock: FakeClock
  /** The requests in order: the event IDs of a call, or `healthCheck`. */
  readonly requests: readonly string[]
  /** The kind of each outcome, by event ID. */
  readonly kinds: Readonly<Record<string, string>>
}

export interface RunOptions {
  readonly strictOrder?: boolean
  readonly followers?: Followers
  readonly clock?: FakeClock
  /** Milliseconds from the start. */
  readonly retryFor?: number
  /** Milliseconds from the start. */
  readonly sendFor?: number
  readonly allowedSources?: readonly string[]
}

/** Delivers the rows to a destination that follows the script. */
export async function deliver(
  rows: readonly PendingRow[],
  script: Script,
  {
    strictOrder = false,
    followers,
    clock = new FakeClock(),
    retryFor = 20_000,
    sendFor = 50_000,
    allowedSources,
  }: RunOptions = {},
): Promise<Run> {
  const requests: string[] = []
  const destination = new ScriptedDestination(clock, {
    ...script,
    answer: (events, tries) => {
      requests.push(events.map(idOf).join(' '))
      return script.answer(events, tries)
    },
    healthCheck: () => {
      requests.push('healthCheck')
      return script.healthCheck?.()
    },
  })
  const sender = new Sender({
    destination,
    clock,
    random: () => 0.5,
    strictOrder,
    followers,
    callTimeout: CALL_TIMEOUT,
    allowedSources,
  })
  const start = clock.now()
  const result = await sender.deliver(rows, {
    retryUntil: start + retryFor,
    sendUntil: start + sendFor,
  })
  const kinds = Object.fromEntries(
    [...result.outcomes].map(([row, { kind }]) => [row.identity.eventId, kind]),
  )
  return { ...result, destination, clock, requests, kinds }
}
