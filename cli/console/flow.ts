// Builds the tree of an event's flow from the IDs that events carry. An event hangs under the one that its causation ID
// names. Events that only share a correlation ID, such as an order and its deadline, are roots side by side.
//
// A large flow is cut short around the opened event. Its nearest causes get their places first, then the events that it
// caused, and then the rest. Users can set both IDs, so causes can form a cycle. Each event still appears only once.
//
// Many similar events under one cause are folded into one node, together with all that they caused. The opened event,
// the failing events and their causes are never folded. Folding comes before the cut, so a fold takes only one place.

import type { Flow, FlowNode } from './console-state.js'
import { findFolds } from './similar-events.js'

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
 * @param show converts an event for the tree
 * @param keyOf gives similar events the same key, and a failing event none
 */
export function buildFlow<Event extends LinkedEvent, Shown>(
  remembered: readonly Event[],
  opened: Event,
  show: (event: Event) => Shown,
  keyOf: (event: Shown) => string | undefined,
): Flow<Shown> {
  const graph = new CauseGraph([...remembered, opened])
  const members = graph.relatedTo(opened)
  const keys = new Map(members.map((event) => [event, keyOf(show(event))]))
  const unfolded = new Set(
    graph.withCauses(opened, ...members.filter((event) => keys.get(event) === undefined)),
  )
  const folds = findFolds(members, (event) => (unfolded.has(event) ? undefined : keys.get(event)))
  /** The event whose node shows this one. */
  const shownBy = (event: Event): Event => folds.get(event)?.[0] ?? event
  const childrenOf = (event: Event): readonly Event[] => (folds.has(event) ? [] : graph.childrenOf(event))
  const chain = graph.withCauses(opened).slice(0, MAX_CAUSES + 1)
  const levels = new Map(chain.map((event, place) => [event, chain.length - 1 - place]))
  const addDescendants = (start: Event): void => {
    const queue = [start]
    for (const parent of queue)
      for (const child of childrenOf(parent).map(shownBy)) {
        const level = (levels.get(parent) ?? 0) + 1
        if (levels.has(child) || level >= MAX_LEVELS || levels.size >= MAX_EVENTS) continue
        levels.set(child, level)
        queue.push(child)
      }
  }
  for (const event of chain) addDescendants(event)
  // The start of a chain that was cut would look like a separate branch.
  const start = graph.withCauses(opened).at(-1)
  for (const event of new Set(members.map(shownBy))) {
    if (event === start || graph.causeOf(event) !== undefined || levels.size >= MAX_EVENTS) continue
    levels.set(event, 0)
    addDescendants(event)
  }

  const buildNode = (event: Event): FlowNode<Shown> => {
    const children = childrenOf(event)
    const group = folds.get(event)
    return {
      event: show(event),
      ...(group && {
        fold: { events: group.map(show), caused: graph.withEffects(group).length - group.length },
      }),
      children: children.filter((child) => (levels.get(child) ?? 0) > 0).map(buildNode),
      omitted: children.filter((child) => !levels.has(shownBy(child))).length,
    }
  }
  const folded = graph.withEffects([...levels.keys()].flatMap((event) => folds.get(event) ?? []))
  const omitted = members.length - new Set([...levels.keys(), ...folded]).size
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

  /** The events, then their causes, and so on. */
  withCauses(...events: Event[]): Event[] {
    const chain = new Set(events)
    for (const member of chain) chain.add(this.causeOf(member) ?? member)
    return [...chain]
  }

  /** The events, then those that they caused, and so on. */
  withEffects(events: readonly Event[]): Event[] {
    const all = new Set(events)
    for (const member of all) for (const child of this.childrenOf(member)) all.add(child)
    return [...all]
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
