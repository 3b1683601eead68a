// The archive's objects that `--archive-since` leaves out. They are never read, so only the events that were found can show
// that the user's time is too late.

import { hasArchive } from '../shared/aws/archive.js'
import { compareTimes } from '../shared/events/places.js'
import type { Erasure, PublishedEvent } from './erasure.js'
import { emptyFinding, type Finding, notChecked, notReached } from './finding.js'

const HOUR = 3_600_000

/** If older objects may have the aggregate's events, the event that shows this stays for the next run. */
export function checkOlderObjects({ outbox, options, aggregate, published }: Erasure): Finding[] {
  if (options.archiveSince === undefined || !hasArchive(outbox)) return []
  // An object has the events of one hour, and the search begins with a whole hour.
  const since = new Date(Math.floor(Date.parse(options.archiveSince) / HOUR) * HOUR).toISOString()
  const place = `archive before ${since}`
  const finding = { ...emptyFinding(aggregate, place), isOnlyChecked: true }
  const sign = findSign([...published.values()].sort(compareTimes), since)
  if (sign === undefined) return [{ ...finding, gaps: [notChecked(place, '--archive-since left it out')] }]
  const why = `${sign.why}, so older objects may have more. That event is kept. Run it again without --archive-since. An earlier time also works, unless the first events were erased or have expired`
  return [{ ...finding, gaps: [notReached(why)], kept: [sign.event.eventId] }]
}

/** @param events oldest first */
function findSign(
  events: readonly PublishedEvent[],
  since: string,
): { readonly event: PublishedEvent; readonly why: string } | undefined {
  const older = events.find(({ occurredAt }) => Date.parse(occurredAt ?? '') < Date.parse(since))
  if (older !== undefined) return { event: older, why: `the aggregate has an event from ${older.occurredAt}` }
  const [first] = events
    .flatMap((event) => (event.position === undefined ? [] : { event, version: event.position.version }))
    .sort((a, b) => a.version - b.version)
  if (first === undefined || first.version <= 1) return undefined
  return { event: first.event, why: `the first event that was found has version ${first.version}` }
}
