// Builds the tree of an event's flow from the IDs that events carry. An event hangs under the one that its causation ID
// names. Events that only share a correlation ID, such as an order and its deadline, are roots side by side.
//
// A large flow is cut short around the opened event. Its nearest causes get their places first, then the events that it
// caused, and then the rest. Users can set both IDs, so causes can form a cycle. Each event still appears only once.

import type { Flow, FlowNode } from './console-state.js'

export interface LinkedEvent {
  readonly eventId: string
  readonly correlationId?: string
  readonly causationId?: string
}

const MAX_EVENTS = 100
const MAX_LEVELS = 16
/** Fewer than `MAX_LEVELS`, so that there is room below the opened event. */
const MAX_CAUSES = 10

/**
 * @param remembered oldest first; it need not include `opened`
 * @param show converts each event that is in the tree
 */
export function buildFlow<Event extends LinkedEvent, Shown>(
  remembered: readonly Event[],
  opened: Event,
  show: (event: Event) => Shown,
): Flow<Shown> {
  const graph = new CauseGraph([...remembered, opened])
  const members = graph.relatedTo(opened)
  const chain = graph.withCauses(opened).slice(0, MAX_CAUSES + 1)
  const levels = new Map(chain.map((event, place) => [event, chain.length - 1 - place]))
  const addDescendants = (start: Event): void => {
    const queue = [start]
    for (const parent of queue)
      for (const child of graph.childrenOf(parent)) {
        const level = (levels.get(parent) ?? 0) + 1
        if (levels.has(child) || level >= MAX_LEVELS || levels.size >= MAX_EVENTS) continue
        levels.set(child, level)
        queue.push(child)
      }
  }
  for (const event of chain) addDescendants(event)
  // The start of a chain that was cut would look like a separate branch.
  const start = graph.withCauses(opened).at(-1)
  for (const event of members) {
    if (event === start || graph.causeOf(event) !== undefined || levels.size >= MAX_EVENTS) continue
    levels.set(event, 0)
    addDescendants(event)
  }

  const buildNode = (event: Event): FlowNode<Shown> => {
    const children = graph.childrenOf(event)
    return {
      event: show(event),
      children: children.filter((child) => (levels.get(child) ?? 0) > 0).map(buildNode),
      omitted: children.filter((child) => !levels.has(child)).length,
    }
  }
  const omitted = members.length - levels.size
  // In a large flow, the opened event's own tree comes first, so that the user need not search for it.
  const roots = (omitted > 0 ? [...levels.keys()] : members)
    .filter((event) => levels.get(event) === 0)
    .map((event) => {
      const { causationId: eventId } = event
      const cause =
        eventId === undefined ? null : { eventId, isForgotten: graph.causeOf(event) === undefined }
      return { ...buildNode(event), cause }
    })
  return { roots, omitted }
}

class CauseGraph<Event extends LinkedEvent> {
  readonly #byId: ReadonlyMap<string | undefined, Event>
  readonly #byCause = new Map<string | undefined, Event[]>()

  constructor(events: readonly Event[]) {
    this.#byId = new Map(events.map((event) => [event.eventId, event]))
    for (const event of this.#byId.values()) {
      const siblings = this.#byCause.get(event.causationId) ?? []
      siblings.push(event)
      this.#byCause.set(event.causationId, siblings)
    }
  }

  causeOf({ causationId }: Event): Event | undefined {
    return this.#byId.get(causationId)
  }

  childrenOf({ eventId }: Event): readonly Event[] {
    return this.#byCause.get(eventId) ?? []
  }

  /** The event, then its cause, and so on. */
  withCauses(event: Event): Event[] {
    const chain = new Set([event])
    for (const member of chain) chain.add(this.causeOf(member) ?? member)
    return [...chain]
  }

  /** The events that share a correlation ID with this one or its causes, and all that causes link to them. */
  relatedTo(event: Event): Event[] {
    const all = [...this.#byId.values()]
    const ids = new Set(this.withCauses(event).map(({ correlationId }) => correlationId))
    ids.delete(undefined)
    const related = new Set([event, ...all.filter(({ correlationId }) => ids.has(correlationId))])
    for (const member of related)
      for (const next of [this.causeOf(member) ?? member, ...this.childrenOf(member)]) related.add(next)
    return all.filter((member) => related.has(member))
  }
}
