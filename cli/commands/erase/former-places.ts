// The queues, buckets and tables that deployments have left behind. Nothing is erased there, but the report names them.

import { isDenied } from '../errors.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { type Inspection, inspect } from '../shared/leftovers/contents.js'
import { contentsText, dayText, leftoverText } from '../shared/leftovers/describe.js'
import {
  type FoundLeftovers,
  findLeftovers,
  type LeftoverSearch,
} from '../shared/leftovers/find-leftovers.js'
import { isRecoverable, type Leftover, recoverText } from '../shared/leftovers/leftover.js'
import { parseRetention } from '../shared/rows/retention-periods.js'
import { type Erasure, type Finding, type Place, whyFailed } from './place.js'
import { keepUnlistedEvents } from './unlisted-place.js'

/** DynamoDB deletes an expired item within a few days. Milliseconds. */
const TTL_DELAY = 3 * 24 * 3_600_000

type Consumers = Pick<LeftoverSearch, 'routes' | 'consumers'>

/** What the role may not look at is only `not checked`, because that is no sign that anything is there. */
export async function formerPlaces(
  erasure: Erasure,
  deployment: Deployment,
  listed: Consumers,
  unlisted: Consumers,
): Promise<Place[]> {
  const { outbox, options, clock, notes } = erasure
  const search = { ...listed, deployment, options, now: clock.now() }
  const own = await findLeftovers(search)
  const further = await findUnlistedLeftovers(search, unlisted, own)
  const leftovers = [...own.leftovers, ...further.leftovers]
  const { unread, cutAt } = further
  for (const { place, stack = outbox.stack, error } of unread)
    notes.notChecked.push({
      place: `what deployments of ${place} left behind`,
      why: whyFailed(error, erasure, stack === outbox.stack ? 'outbox' : 'consumer'),
    })
  if (cutAt !== undefined)
    notes.notChecked.push({
      place: `what deployments left behind before ${dayText(cutAt)}`,
      why: 'the stack has too many events',
    })
  for (const leftover of leftovers.filter(({ kind }) => kind === 'inbox'))
    notes.copies.push({
      place: leftoverText(leftover),
      holds: 'events',
      expires: 'as the inbox of a consumer does',
    })
  const places: Place[] = []
  for (const leftover of leftovers.filter(({ kind }) => kind !== 'inbox' && kind !== 'source')) {
    const gaps = own.leftovers.includes(leftover)
      ? await gapsOf(erasure, leftover)
      : await findUnlistedGaps(erasure, leftover, unlisted)
    const look = async (): Promise<Finding> => ({ events: 0, undelivered: [], gaps })
    places.push({ name: leftoverText(leftover), isOnlyChecked: true, find: look, erase: look })
  }
  return places
}

/** Widens the search to these consumers' stacks. Those may be another service's, so only the consumers' own leftovers count. */
async function findUnlistedLeftovers(
  search: LeftoverSearch,
  { routes, consumers }: Consumers,
  own: FoundLeftovers,
): Promise<FoundLeftovers> {
  if (routes.length === 0) return { ...own, leftovers: [] }
  const all = await findLeftovers({
    ...search,
    routes: [...search.routes, ...routes],
    consumers: [...search.consumers, ...consumers],
  })
  const leftovers = all.leftovers.filter(
    ({ name, consumer }) =>
      routes.some((route) => route.name === consumer) && !own.leftovers.some((one) => one.name === name),
  )
  return { ...all, leftovers }
}

/** Like the consumer itself, its leftover fails the erasure only if the consumer takes one of the events. */
async function findUnlistedGaps(
  erasure: Erasure,
  leftover: Leftover,
  { routes }: Consumers,
): Promise<string[]> {
  const gaps = await gapsOf(erasure, leftover, ['--consumer-stack', leftover.stack])
  const patterns = routes.flatMap(({ name, patterns }) => (name === leftover.consumer ? patterns : []))
  return gaps.length > 0 && erasure.notes.listMatching(patterns).length > 0
    ? [...gaps, ...keepUnlistedEvents(erasure)]
    : gaps.flatMap((gap) => unchecked(erasure, leftover, gap))
}

/** @param flags what `outbox recover` needs to find the leftover */
async function gapsOf(
  erasure: Erasure,
  leftover: Leftover,
  flags: readonly string[] = [],
): Promise<string[]> {
  const { clients, outbox, clock } = erasure
  let contents: Inspection
  try {
    contents = await inspect(clients, outbox, leftover, clock.now())
  } catch (error) {
    const why = whyFailed(error, erasure)
    return isDenied(error) ? unchecked(erasure, leftover, why) : [why]
  }
  if (contents === 'deleted') return []
  if (contents === 'in use')
    return unchecked(erasure, leftover, 'something else uses it now. Erase the aggregate there')
  if (leftover.kind === 'archive')
    return ['not searched: it may hold events of any aggregate. Delete it once you no longer need it']
  if (contents.count === 0) return leftover.kind === 'table' ? publishedRowGaps(erasure, leftover) : []
  const remedy = isRecoverable(leftover)
    ? `Run ${recoverText(leftover, flags)} and erase again, or delete it`
    : 'Delete it'
  return [`not searched: ${contentsText(leftover, contents)} of any aggregate. ${remedy}`]
}

/** Published rows cannot be counted. But they expire, so a table that the user keeps is not a gap for ever. */
function publishedRowGaps(erasure: Erasure, leftover: Leftover): string[] {
  const retention = parseRetention(erasure.outbox.environment) ?? 0
  const expiredAt = leftover.leftAt + retention + TTL_DELAY
  return erasure.clock.now() < expiredAt
    ? [
        `not searched: it may hold published events of any aggregate until ${dayText(expiredAt)}. Wait, or delete it`,
      ]
    : unchecked(
        erasure,
        leftover,
        'its published rows should have expired. Any others stay until you delete them',
      )
}

/** Notes the leftover for the report, and returns no gap. */
function unchecked({ notes }: Erasure, leftover: Leftover, why: string): string[] {
  notes.notChecked.push({ place: leftoverText(leftover), why })
  return []
}
