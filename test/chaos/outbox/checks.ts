/** One invocation of the relay or the sweeper, as the gateway saw it. */
export interface ObservedInvocation {
  /** Positions in the run's sequence of invocation starts and ends. They show order, not time. */
  readonly begin: number
  readonly end?: number
  readonly killed: boolean
  /** How often EventBridge accepted each event from this invocation, by event ID. */
  readonly accepted: ReadonlyMap<string, number>
  /** How often EventBridge accepted each event, but the response never reached the invocation. */
  readonly unanswered: ReadonlyMap<string, number>
  /** Events that it tried to mark as published. */
  readonly markTried: ReadonlySet<string>
  /** Events that DynamoDB marked as published, or reported as already marked. */
  readonly marked: ReadonlySet<string>
}

/** An event as it appeared in a transaction that DynamoDB committed. */
export interface CommittedEvent {
  /** The text that consumers must get. */
  readonly detail: string
  readonly aggregate: string
  /** Sorts the events of an aggregate when compared as a string. Absent if the event has no order. */
  readonly sequence?: string
}

/** One message in the ledger's queue. */
export interface ObservedArrival {
  readonly eventId: string
  readonly body: string
  /** Milliseconds since the epoch. */
  readonly at: number
}

/** What a run observed. None of it comes from the outbox's own reporting. */
export interface Observations {
  readonly committed: ReadonlyMap<string, CommittedEvent>
  /** In order. */
  readonly arrivals: readonly ObservedArrival[]
  /** When the dead-letter queue first got a notice of each event. Milliseconds since the epoch. */
  readonly notices: ReadonlyMap<string, number>
  /** Events that still have a notice in the dead-letter queue at the end. */
  readonly inDeadLetterQueue: ReadonlySet<string>
  readonly invocations: readonly ObservedInvocation[]
  /** Kills that hit a call in flight. */
  readonly kills: number
  /** For each idempotency key, the event IDs in each response that its client got. */
  readonly answers: ReadonlyMap<string, readonly (readonly string[])[]>
  /** How many requests were sent again. */
  readonly repeats: number
}

export interface OutboxResult {
  readonly committed: number
  readonly delivered: number
  readonly lost: number
  readonly phantom: number
  readonly duplicates: number
  readonly duplicateBound: number
  readonly reordered: number
  readonly deadLettered: number
  readonly redriven: number
  readonly kills: number
  readonly seed: number
  /** How many events arrived with different bytes than were committed. */
  readonly altered: number
  readonly repeats: number
  /** How many requests had other effects than exactly the events in each of their responses. */
  readonly notOnce: number
}

export interface OutboxReport {
  readonly result: OutboxResult
  /** One line for each problem. Empty if all guarantees held. */
  readonly problems: readonly string[]
}

export interface Expected {
  readonly events: number
  readonly kills: number
  readonly seed: number
}

/** The most event IDs to list in one line. */
const MAX_NAMED = 3

/** Compares the events that arrived with those that were committed. */
export function checkOutbox(observations: Observations, expected: Expected): OutboxReport {
  const { committed, arrivals, notices, inDeadLetterQueue, invocations, kills, repeats } = observations
  const arrivalsOf = Map.groupBy(arrivals, ({ eventId }) => eventId)
  const ids = [...committed.keys()]
  const lost = ids.filter((eventId) => !arrivalsOf.has(eventId) && !inDeadLetterQueue.has(eventId))
  const phantom = [...arrivalsOf.keys()].filter((eventId) => !committed.has(eventId))
  const altered = [...arrivalsOf].filter(([eventId, list]) => !isUnchanged(list, committed.get(eventId)))
  const bounds = duplicateBounds(invocations)
  const unexplained = [...arrivalsOf].filter(
    ([eventId, list]) => list.length - 1 > (bounds.get(eventId) ?? 0),
  )
  const redriven = [...notices].filter(([eventId, at]) => arrivalsOf.get(eventId)?.some((one) => one.at > at))
  const notOnce = requestsNotOnce(observations)
  const result: OutboxResult = {
    committed: committed.size,
    delivered: ids.filter((eventId) => arrivalsOf.has(eventId)).length,
    lost: lost.length,
    phantom: phantom.length,
    duplicates: sum([...arrivalsOf.values()].map((list) => list.length - 1)),
    duplicateBound: sum([...bounds.values()]),
    reordered: countReordered(arrivalsOf, committed),
    deadLettered: notices.size,
    redriven: redriven.length,
    kills,
    seed: expected.seed,
    altered: altered.length,
    repeats,
    notOnce: notOnce.length,
  }
  return {
    result,
    problems: [
      ...describeProblem('lost', lost),
      ...describeProblem('arrived without being committed', phantom),
      ...describeProblem('arrived with changed content', keysOf(altered)),
      ...describeProblem('arrived more often than the faults explain', keysOf(unexplained)),
      ...describeProblem('had a second effect or a different response', notOnce, 'request'),
      ...countMismatch('events committed', result.committed, expected.events),
      ...countMismatch('kills that hit a call', kills, expected.kills),
    ],
  }
}

/** The keys of the requests for which any response differs from the events that were committed under that key. */
function requestsNotOnce({ committed, answers }: Observations): string[] {
  const effects = Map.groupBy(
    [...committed],
    ([, { detail }]) => /"correlationId":"([^"]*)"/.exec(detail)?.[1] ?? '',
  )
  return keysOf(
    [...answers].filter(([key, responses]) => {
      const effect = String(keysOf(effects.get(key) ?? []).sort())
      return responses.some((eventIds) => String(eventIds.toSorted()) !== effect)
    }),
  )
}

/** `detail` is the last member of EventBridge's envelope. */
function isUnchanged(list: readonly ObservedArrival[], event: CommittedEvent | undefined): boolean {
  return event === undefined || list.every(({ body }) => body.endsWith(`,"detail":${event.detail}}`))
}

/** Counts the events that first arrived after a later event of the same aggregate. */
function countReordered(
  arrivalsOf: ReadonlyMap<string, unknown>,
  committed: ReadonlyMap<string, CommittedEvent>,
): number {
  const latest = new Map<string, string>()
  let count = 0
  for (const eventId of arrivalsOf.keys()) {
    const { aggregate, sequence } = committed.get(eventId) ?? {}
    if (aggregate === undefined || sequence === undefined) continue
    const before = latest.get(aggregate)
    if (before !== undefined && before > sequence) count += 1
    else latest.set(aggregate, sequence)
  }
  return count
}

/** Describes the affected IDs in one line. Returns no line if there are none. */
export function describeProblem(what: string, ids: readonly string[], noun = 'event'): string[] {
  const count = ids.length
  if (count === 0) return []
  const named = ids.slice(0, MAX_NAMED).join(', ')
  return [`${count} ${noun}${count === 1 ? '' : 's'} ${what}: ${named}${count > MAX_NAMED ? ', …' : ''}`]
}

/** Returns a line if a count differs from what the run asked for. */
export function countMismatch(what: string, count: number, wanted: number): string[] {
  return count === wanted ? [] : [`Expected ${wanted} ${what}, got ${count}`]
}

function keysOf(entries: readonly (readonly [string, unknown])[]): string[] {
  return entries.map(([eventId]) => eventId)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}

/**
 * Calculates how many duplicates each event may have. Each of these incidents allows one, and nothing else does:
 * - An invocation sent the event, and was killed before it marked the row.
 * - The response to the call that sent it was lost.
 * - Marking the row failed.
 * - Two workers had the event at the same time.
 *
 * Events that may have no duplicates are left out of the map.
 */
export function duplicateBounds(invocations: readonly ObservedInvocation[]): ReadonlyMap<string, number> {
  const bounds = new Map<string, number>()
  const allow = (eventId: string, count: number): void => {
    if (count > 0) bounds.set(eventId, (bounds.get(eventId) ?? 0) + count)
  }
  for (const { killed, accepted, unanswered, markTried, marked } of invocations) {
    for (const [eventId, count] of accepted) {
      allow(eventId, unanswered.get(eventId) ?? 0)
      const answered = count - (unanswered.get(eventId) ?? 0)
      if (answered > 0 && !marked.has(eventId) && (killed || markTried.has(eventId))) allow(eventId, 1)
    }
  }
  for (const [eventId, senders] of sendersOf(invocations))
    allow(eventId, senders.filter((one, index) => overlapsAny(one, senders.slice(0, index))).length)
  return bounds
}

/** The invocations that sent an event, in the order in which they began. */
function sendersOf(invocations: readonly ObservedInvocation[]): Map<string, ObservedInvocation[]> {
  const senders = new Map<string, ObservedInvocation[]>()
  for (const invocation of [...invocations].sort((a, b) => a.begin - b.begin))
    for (const eventId of invocation.accepted.keys())
      senders.set(eventId, [...(senders.get(eventId) ?? []), invocation])
  return senders
}

function overlapsAny({ begin }: ObservedInvocation, earlier: readonly ObservedInvocation[]): boolean {
  return earlier.some(({ end = Number.POSITIVE_INFINITY, killed }) => !killed && begin < end)
}
