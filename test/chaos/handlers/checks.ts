import type { CommittedEvent } from '../outbox/checks.js'
import { countMismatch, describeProblem } from '../outbox/checks.js'
import { byHandler, HANDLERS, type HandlerName } from '../protocol.js'
import { checkPayments, type PaymentObservations, type PaymentsReport } from './payments.js'

/** A message that is in a consumer's dead-letter queue or bucket at the end. */
export interface ObservedDeadLetter {
  readonly eventId: string
  readonly body: string
  readonly reason?: string
}

/** What a run observed of one consumer. None of it comes from the consumer's logs or metrics, or from the commands. */
export interface ConsumerObservations {
  /** For each aggregate, the IDs of the events that took effect, in order. */
  readonly effects: readonly (readonly string[])[]
  readonly letters: readonly ObservedDeadLetter[]
  /** The events that the handler never accepts. */
  readonly alwaysFailing: ReadonlySet<string>
  /** The events that were a dead letter at some time. */
  readonly died: ReadonlySet<string>
  /** In a FIFO queue, the sequence number of each event's first message. */
  readonly queued: ReadonlyMap<string, bigint>
  /** How many tries failed, hung, and ended in a crash or a kill. */
  readonly failed: number
  readonly hung: number
  readonly killed: number
  /** How many dead letters the keeper stored in S3, and how many the command sent again. */
  readonly moved: number
  readonly redriven: number
}

export interface ConsumerResult
  extends Pick<ConsumerObservations, 'failed' | 'hung' | 'killed' | 'moved' | 'redriven'> {
  readonly handled: number
  readonly dead: number
  readonly repeats: number
  readonly reordered: number
  readonly lost: number
}

export interface HandlersReport {
  readonly result: {
    readonly committed: number
    readonly consumers: Record<HandlerName, ConsumerResult>
    readonly payments: PaymentsReport['result']
  }
  /** One line for each problem. Empty if all guarantees held. */
  readonly problems: readonly string[]
}

type Committed = ReadonlyMap<string, CommittedEvent>

/** How long to wait for the queues to empty, in simulated time. A held message can be hidden for up to 11 hours. */
const MAX_WAIT_MINUTES = 900
const STEP_MINUTES = 2

interface Queues {
  readonly advance: (minutes: number) => Promise<void>
  readonly depth: (name: HandlerName) => Promise<number>
  readonly hasPendingRow: () => Promise<boolean>
}

/** Advances the clock until no row is pending and no consumer has a message. Returns a problem if that takes too long. */
export async function waitForEmptyQueues({ advance, depth, hasPendingRow }: Queues): Promise<string[]> {
  let depths: readonly number[] = []
  for (let minutes = 0; minutes < MAX_WAIT_MINUTES; minutes += STEP_MINUTES) {
    await advance(STEP_MINUTES)
    depths = await Promise.all(HANDLERS.map(depth))
    if (depths.every((messages) => messages === 0) && !(await hasPendingRow())) return []
  }
  const left = HANDLERS.map((name, place) => `${name} ${depths[place]}`).join(', ')
  return [`Work was left after ${MAX_WAIT_MINUTES} min of the cloud's time. Messages: ${left}`]
}

/**
 * Checks that each committed event took effect in each consumer, or is a dead letter for a good reason.
 *
 * @param stuck what the run found on its way, such as the lines of `waitForEmptyQueues`
 */
export function checkHandlers(
  committed: Committed,
  observations: Readonly<Record<HandlerName, ConsumerObservations>>,
  charged: Omit<PaymentObservations, 'saved'>,
  expectedEvents: number,
  stuck: readonly string[],
): HandlersReport {
  const reports = byHandler((name) => checkConsumer(name, committed, observations[name]))
  const payments = checkPayments({ ...charged, saved: observations.Payments.effects.flat() })
  return {
    result: {
      committed: committed.size,
      consumers: byHandler((name) => reports[name].result),
      payments: payments.result,
    },
    problems: [
      ...HANDLERS.flatMap((name) => reports[name].problems.map((line) => `${name}: ${line}`)),
      ...payments.problems.map((line) => `Payments: ${line}`),
      ...countMismatch('events committed for the handlers', committed.size, expectedEvents),
      ...stuck,
    ],
  }
}

function checkConsumer(
  name: HandlerName,
  committed: Committed,
  observed: ConsumerObservations,
): { result: ConsumerResult; problems: string[] } {
  const { effects, letters, alwaysFailing, failed, hung, killed, moved, redriven } = observed
  const handled = new Set<string>()
  const repeats: string[] = []
  for (const eventId of effects.flat()) {
    if (handled.has(eventId)) repeats.push(eventId)
    handled.add(eventId)
  }
  const deathReasons = new Map(letters.map(({ eventId, reason }) => [eventId, reason ?? 'no reason']))
  const unhandled = [...committed.keys()].filter((eventId) => !handled.has(eventId))
  const dead = unhandled.filter((eventId) => deathReasons.has(eventId))
  const lost = unhandled.filter((eventId) => !deathReasons.has(eventId))
  const earlier = earlierEvents(committed)
  // Without this rule, a consumer that made every event a dead letter would pass.
  const mayStayDead = (eventId: string): boolean =>
    alwaysFailing.has(eventId) ||
    (name === 'Hold' && earlier(eventId).some((other) => alwaysFailing.has(other)))
  const reordered = effects.flatMap((list) => {
    const firsts = [...new Set(list)]
    if (name === 'Hold') return firsts.filter((eventId, place) => earlier(eventId).length !== place)
    return name === 'Fifo' ? outOfQueueOrder(firsts, observed) : []
  })
  const lettersWhere = (test: (letter: ObservedDeadLetter) => boolean): string[] =>
    letters.filter(test).map(({ eventId }) => eventId)
  const idsByProblem = {
    lost,
    'took effect again': name === 'Outside' ? [] : repeats,
    'took effect out of order': reordered,
    'took effect without being committed': [...handled].filter((eventId) => !committed.has(eventId)),
    'took effect although its handler failed': [...handled].filter((eventId) => alwaysFailing.has(eventId)),
    'stayed dead after the repair and a redrive': dead
      .filter((eventId) => !mayStayDead(eventId))
      .map((eventId) => `${eventId} (${deathReasons.get(eventId)})`),
    'died without a reason': lettersWhere(({ reason }) => reason === undefined),
    'became a dead letter with changed content': lettersWhere(({ eventId, body }) => {
      const event = committed.get(eventId)
      return event === undefined || !body.includes(event.detail)
    }),
  }
  return {
    result: {
      handled: committed.size - unhandled.length,
      dead: dead.length,
      failed,
      hung,
      killed,
      moved,
      redriven,
      repeats: repeats.length,
      reordered: reordered.length,
      lost: lost.length,
    },
    problems: Object.entries(idsByProblem).flatMap(([what, ids]) => describeProblem(what, ids)),
  }
}

/** Returns a function that lists the events that were committed before an event, in the same aggregate. */
function earlierEvents(committed: Committed): (eventId: string) => string[] {
  const aggregates = new Map<string, (readonly [string, string])[]>()
  for (const [eventId, { aggregate, sequence = '' }] of committed)
    aggregates.set(aggregate, [...(aggregates.get(aggregate) ?? []), [eventId, sequence]])
  return (eventId) => {
    const { aggregate = '', sequence = '' } = committed.get(eventId) ?? {}
    return (aggregates.get(aggregate) ?? []).flatMap(([other, at]) => (at < sequence ? [other] : []))
  }
}

/** The events that took effect after one that was behind them in the queue. A dead letter gives up its place. */
function outOfQueueOrder(handled: readonly string[], { queued, died }: ConsumerObservations): string[] {
  let latest = -1n
  return handled.filter((eventId) => {
    if (died.has(eventId)) return false
    const place = queued.get(eventId)
    if (place === undefined || place < latest) return true
    latest = place
    return false
  })
}
