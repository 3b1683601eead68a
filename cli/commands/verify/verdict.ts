// The judgement. An event is missing only if there is proof that the consumer wanted it, that its inbox would have
// recorded it, and that it is not on its way. This file reads nothing, and knows no cause.

import { inlineCommand } from '../printed-command.js'
import { DOUBTS, type Expectation } from '../shared/deployment/expected-delivery.js'
import type { SkipRecord } from '../shared/events/drop-records.js'
import {
  checkSkips,
  classifyOutcome,
  type Facts,
  whyInboxIsInconclusive,
} from '../shared/outcomes/outcome.js'
import { ageText, plural } from '../text.js'
import type { CheckedEvent } from './checked-event.js'
import type { Counts } from './verification.js'

export type Verdict =
  | { readonly kind: Exclude<keyof Counts, 'missing' | 'unknown'> }
  /** With `mayChange`, it is worth another look in a moment. */
  | { readonly kind: 'unknown'; readonly reason: string; readonly mayChange?: boolean }
  /** It is owed, and nothing accounts for it. So it is lost or on its way, which `compareWithQueueDepth` decides. */
  | { readonly kind: 'outstanding'; readonly isOvertaken: boolean }

export interface VerdictFacts extends Omit<Facts, 'trail'> {
  readonly event: Omit<CheckedEvent, 'type' | 'aggregateType' | 'aggregateId'>
  /** What the consumer's deployments say about it. */
  readonly expectation: Exclude<Expectation, { kind: 'unwanted' }>
  /** This consumer's skips of the event's aggregate. */
  readonly skips: readonly SkipRecord[]
  /** How long the consumer is sure to keep a dead letter. */
  readonly deadLetterRetentionSeconds: number
}

export function classifyEvent(facts: VerdictFacts): Verdict {
  const { expectation, consumer } = facts
  const { kind, state, note } = classifyOutcome({ ...facts, trail: { handled: [] } })
  if (kind === 'handled' || kind === 'held' || kind === 'dead' || kind === 'dropped') return { kind }
  if (kind === 'started') return { kind: 'unknown', reason: note, mayChange: state === 'waiting' }

  const { isSkipped, isBeforeRestart } = checkSkips(facts)
  if (isSkipped) return { kind: 'skipped' }
  // An ordered consumer needs even an event that it has no handler for, or the later ones wait for ever.
  const isAwaited = kind === 'ahead' && wasDue(expectation) && !isBeforeRestart
  if (expectation.kind === 'no-handler' && !isAwaited) return { kind: 'noHandler' }

  const doubt =
    whyInboxIsInconclusive(facts) ?? (expectation.kind === 'maybe' ? DOUBTS[expectation.reason] : undefined)
  if (doubt !== undefined) return { kind: 'unknown', reason: doubt }
  if (facts.event.mayBeForeign) return { kind: 'unknown', reason: "another Region's inbox may have them" }
  if (expectation.kind === 'earlier') return { kind: 'earlier' }
  if (isBeforeRestart) return { kind: 'unknown', reason: "the aggregate's versions have started again since" }
  if (facts.now - facts.event.publishedAt >= facts.deadLetterRetentionSeconds * 1_000)
    return {
      kind: 'unknown',
      reason: `its dead letters may expire after ${ageText(facts.deadLetterRetentionSeconds)}`,
    }
  const [gap] = consumer.letterGaps
  if (gap !== undefined)
    return { kind: 'unknown', reason: `it may have more dead letters: ${gap}`, mayChange: true }
  return { kind: 'outstanding', isOvertaken: kind === 'passed' }
}

/** Whether the event should have reached the consumer's queue. */
export function wasDue(expectation: Expectation): boolean {
  return expectation.kind === 'expected' || (expectation.kind === 'no-handler' && expectation.wasDue)
}

/** What is between the bus and the consumer's handler. */
export interface Backlog {
  /** Messages that wait, are in flight or are delayed. */
  readonly queued: number
  readonly undelivered: number
  /** Whether a custom bus has more for it. The bus does not say how many. */
  readonly isOnBus: boolean
  readonly isPaused?: boolean
}

export type Loss = { readonly atLeast: number } | { readonly doubt: string }

/**
 * SQS cannot say which events it holds, so this goes by counts: if 8 are outstanding and 1 message waits, at least 7
 * are lost. Each held event explains one of the queue's messages.
 */
export function compareWithQueueDepth(outstanding: number, held: number, backlog: Backlog): Loss {
  const { queued, undelivered, isOnBus, isPaused } = backlog
  if (isOnBus) return { doubt: 'its subscriber is stopped or behind, so the bus still has events for it' }
  const atLeast = outstanding - Math.max(0, queued - held) - undelivered
  if (atLeast > 0) return { atLeast }
  const stuck = undelivered === 0 ? '' : `, and ${undelivered} undelivered for ${inlineCommand('recover')}`
  return {
    doubt: `it ${isPaused ? 'is paused, and ' : ''}has ${plural(queued, 'message')} still to handle${stuck}`,
  }
}
