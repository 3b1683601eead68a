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

interface FoldedGraph<Event extends LinkedEvent> {
  readonly graph: CauseGraph<Event>
  /** Maps each folded event to its group. */
  readonly folds: ReadonlyMap<Event, readonly Event[]>
}

/** The events that the tree has room for. */
interface Selection<Event extends LinkedEvent> {
  /** The level of each event that gets a node, in the order in which they were chosen. A root has level 0. */
  readonly levels: ReadonlyMap<Event, number>
  readonly roots: readonly Event[]
  /** How many of the flow's events have no node and are in no fold that has one. */
  readonly omitted: number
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
  const folded = foldSimilarEvents(graph, members, opened, (event) => keyOf(show(event)))
  const selection = chooseEvents(folded, members, opened)
  return buildTree(folded, selection, show)
}

function foldSimilarEvents<Event extends LinkedEvent>(
  graph: CauseGraph<Event>,
  members: readonly Event[],
  opened: Event,
  keyOf: (event: Event) => string | undefined,
): FoldedGraph<Event> {
  const keys = new Map(members.map((event) => [event, keyOf(event)]))
  const failing = members.filter((event) => keys.get(event) === undefined)
  const neverFolded = new Set(graph.withCauses(opened, ...failing))
  const folds = findFolds(members, (event) => (neverFolded.has(event) ? undefined : keys.get(event)))
  return { graph, folds }
}

function chooseEvents<Event extends LinkedEvent>(
  folded: FoldedGraph<Event>,
  members: readonly Event[],
  opened: Event,
): Selection<Event> {
  const { graph, folds } = folded
  const levels = assignLevels(folded, members, opened)
  const chosen = [...levels.keys()]
  const inFolds = graph.withEffects(chosen.flatMap((event) => folds.get(event) ?? []))
  const omitted = members.length - new Set([...chosen, ...inFolds]).size
  // In a large flow, the opened event's own tree comes first, so that the user need not search for it.
  const roots = (omitted > 0 ? chosen : members).filter((event) => levels.get(event) === 0)
  return { levels, roots, omitted }
}

/** Fills the tree until it is full: first the opened event and its causes, then their descendants, then other roots. */
function assignLevels<Event extends LinkedEvent>(
  folded: FoldedGraph<Event>,
  members: readonly Event[],
  opened: Event,
): Map<Event, number> {
  const { graph } = folded
  const wholeChain = graph.withCauses(opened)
  const chain = wholeChain.slice(0, MAX_CAUSES + 1)
  const levels = new Map(chain.map((event, place) => [event, chain.length - 1 - place]))
  for (const event of chain) addDescendants(folded, levels, event)
  // The start of a chain that was cut would look like a separate branch.
  const start = wholeChain.at(-1)
  for (const event of new Set(members.map((member) => findRepresentative(folded, member)))) {
    if (event === start || graph.causeOf(event) !== undefined || levels.size >= MAX_EVENTS) continue
    levels.set(event, 0)
    addDescendants(folded, levels, event)
  }
  return levels
}

/** Adds to `levels` breadth first, so that a cut leaves out the most distant descendants. */
function addDescendants<Event extends LinkedEvent>(
  folded: FoldedGraph<Event>,
  levels: Map<Event, number>,
  start: Event,
): void {
  const queue = [start]
  for (const parent of queue) {
    const level = (levels.get(parent) ?? 0) + 1
    for (const event of listChildren(folded, parent)) {
      const child = findRepresentative(folded, event)
      if (levels.has(child) || level >= MAX_LEVELS || levels.size >= MAX_EVENTS) continue
      levels.set(child, level)
      queue.push(child)
    }
  }
}

function buildTree<Event extends LinkedEvent, Shown>(
  folded: FoldedGraph<Event>,
  { levels, roots, omitted }: Selection<Event>,
  show: (event: Event) => Shown,
): Flow<Shown> {
  return {
    roots: roots.map((event) => {
      const { causationId: eventId } = event
      const cause =
        eventId === undefined ? null : { eventId, isForgotten: folded.graph.causeOf(event) === undefined }
      return { ...buildNode(folded, levels, event, show), cause }
    }),
    omitted,
  }
}

function buildNode<Event extends LinkedEvent, Shown>(
  folded: FoldedGraph<Event>,
  levels: ReadonlyMap<Event, number>,
  event: Event,
  show: (event: Event) => Shown,
): FlowNode<Shown> {
  const children = listChildren(folded, event)
  const group = folded.folds.get(event)
  return {
    event: show(event),
    ...(group && {
      fold: { events: group.map(show), caused: folded.graph.withEffects(group).length - group.length },
    }),
    // In a cycle, a root is also a child. Leaving out level 0 ends the recursion there.
    children: children
      .filter((child) => (levels.get(child) ?? 0) > 0)
      .map((child) => buildNode(folded, levels, child, show)),
    omitted: children.filter((child) => !levels.has(findRepresentative(folded, child))).length,
  }
}

/** The event whose node shows this one: the first of its fold, or else the event itself. */
function findRepresentative<Event extends LinkedEvent>({ folds }: FoldedGraph<Event>, event: Event): Event {
  return folds.get(event)?.[0] ?? event
}

/** A folded event has no children in the tree, because its fold includes all that it caused. */
function listChildren<Event extends LinkedEvent>(
  { graph, folds }: FoldedGraph<Event>,
  event: Event,
): readonly Event[] {
  return folds.has(event) ? [] : graph.childrenOf(event)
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
