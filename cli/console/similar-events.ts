import { type EventLine, isInTrouble, type ListedEvent } from './console-state.js'

/** Fewer events than this are easier to read one by one. */
const MIN_FOLDED = 5
const MINUTE = 60_000

/** Events have the same key if one line can describe them all. A failing event has none, so it is never folded. */
export function similarityKey({ outbox, type, status, dueAt, consumers }: EventLine): string | undefined {
  if (status === 'dead' || status === 'retrying' || status === 'unknown' || consumers.some(isInTrouble))
    return undefined
  const states = consumers.map(({ consumer, state }) => `${consumer} ${state}`).sort()
  return JSON.stringify([outbox, type, status, dueAt && Math.floor(dueAt / MINUTE), states])
}

/** Finds the large groups of events with the same cause and key. Maps each of their events to its group. */
export function findFolds<Event extends { readonly causationId?: string }>(
  events: readonly Event[],
  keyOf: (event: Event) => string | undefined,
): ReadonlyMap<Event, readonly Event[]> {
  const folds = new Map<Event, readonly Event[]>()
  for (const siblings of Map.groupBy(events, ({ causationId }) => causationId).values())
    for (const [key, group] of Map.groupBy(siblings, keyOf))
      if (key !== undefined && group.length >= MIN_FOLDED) for (const event of group) folds.set(event, group)
  return folds
}

/** Keeps only the first line of each group, so that a fan-out does not fill the list. */
export function foldLines(
  events: readonly { readonly line: EventLine; readonly causationId?: string }[],
): ListedEvent[] {
  const folds = findFolds(events, ({ line, causationId }) =>
    causationId === undefined ? undefined : similarityKey(line),
  )
  return events.flatMap((event) => {
    const group = folds.get(event) ?? [event]
    return group[0] === event ? { ...event.line, similar: group.length - 1 } : []
  })
}
