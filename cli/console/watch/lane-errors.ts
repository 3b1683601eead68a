import type { LaneError } from '../console-state.js'
import type { Handling } from './handling.js'
import { eventLine, type Journeys } from './journeys.js'

/** A message that quotes an ID makes each event's error a different one. */
const MAX_ERRORS = 20
const MAX_EVENTS = 20

/** Groups a lane's failing events and dead letters by their error, the most frequent first. */
export function groupErrors(handlings: ReadonlyMap<string, Handling>, journeys: Journeys): LaneError[] {
  const groups = new Map<string, { text: string; count: number; events: LaneError['events'][number][] }>()
  for (const [eventId, { state, error: text }] of handlings) {
    if (text === null || (state !== 'failing' && state !== 'gaveUp')) continue
    const group = groups.get(text) ?? { text, count: 0, events: [] }
    groups.set(text, group)
    group.count += 1
    const { row, outbox = '' } = journeys.find(eventId) ?? {}
    if (row === undefined || group.events.length >= MAX_EVENTS) continue
    const { type, aggregate } = eventLine(row, outbox)
    group.events.push({ eventId, type, aggregate })
  }
  return [...groups.values()].sort((a, b) => b.count - a.count).slice(0, MAX_ERRORS)
}
