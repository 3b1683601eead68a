import type { EntryResult, SendError, SendResult } from '../../../lib/destination/event-destination.js'
import type { ReplayedEvent } from '../../replay/replayed-event.js'
import { classifyResult, isPolicyDenial, isTemporary } from '../../replay/target-errors.js'
import type { ReplayTarget } from '../../replay/targets.js'

export interface TargetScript {
  /** The response to a call. `tries` counts the earlier calls. @default - everything is accepted */
  readonly answer?: (events: readonly ReplayedEvent[], tries: number) => SendResult
  readonly healthCheck?: () => SendError | undefined
  readonly maxEntries?: number
  readonly maxBytes?: number
  readonly mayJoin?: ReplayTarget['mayJoin']
  /** @default true */
  readonly mayDenyOne?: boolean
}

/** A target that responds as its script says, and records its calls. */
export class ScriptedTarget implements ReplayTarget {
  readonly maxEntries: number
  readonly maxBytes: number
  readonly calls: string[][] = []
  readonly accepted: string[] = []
  readonly mayDenyOne: ReplayTarget['mayDenyOne']
  readonly isTemporary = isTemporary
  healthChecks = 0
  readonly #script: TargetScript

  constructor(script: TargetScript = {}) {
    this.#script = script
    this.maxEntries = script.maxEntries ?? 10
    this.maxBytes = script.maxBytes ?? 1_000_000
    this.mayDenyOne = script.mayDenyOne === false ? () => false : isPolicyDenial
  }

  readonly bytesOf = ({ detail }: ReplayedEvent): number => detail.length

  readonly mayJoin: ReplayTarget['mayJoin'] = (event, call) => this.#script.mayJoin?.(event, call) ?? true

  readonly send = async (events: readonly ReplayedEvent[]): Promise<SendResult> => {
    const result =
      this.#script.answer?.(events, this.calls.length) ?? each(() => ({ kind: 'accepted' }))(events)
    this.calls.push(events.map(({ eventId }) => eventId))
    if (result.kind === 'answered')
      for (const [index, { eventId }] of events.entries())
        if (result.entries[index]?.kind === 'accepted') this.accepted.push(eventId)
    return classifyResult(result)
  }

  readonly healthCheck = async (): Promise<SendError | undefined> => {
    this.healthChecks += 1
    return this.#script.healthCheck?.()
  }
}

/** Builds a response entry by entry. */
export function each(
  entry: (event: ReplayedEvent) => EntryResult,
): (events: readonly ReplayedEvent[]) => SendResult {
  return (events) => ({ kind: 'answered', entries: events.map(entry) })
}
