// A consumer's own queue. Receiving from it would use up tries, so its inbox has to tell what is still on its way.

import {
  effectKey,
  INBOX_ATTRIBUTE,
  type InboxTable,
  inboxKey,
} from '../../../lib/consumer/inbox/inbox-store.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import { getItems } from '../shared/aws/get-items.js'
import { queueAttributes, queueDepth } from '../shared/aws/queues.js'
import { COUNT_LAG } from '../shared/aws/unseen-messages.js'
import { type Consumer, whyUnseen } from '../shared/consumers/consumer.js'
import { findHeld } from '../shared/consumers/held-events.js'
import { readRecords } from '../shared/events/drop-records.js'
import { matchPatterns } from '../shared/events/pattern-match.js'
import { isoTime, plural } from '../text.js'
import type { PublishedEvent } from './notes.js'
import { type Erasure, type Finding, type Place, whyFailed } from './place.js'

const NOTHING: Finding = { events: 0, undelivered: [], gaps: [] }
const DAY = 86_400_000
const POLL_INTERVAL = 5_000
const MAX_RETENTION_SECONDS = 14 * 86_400

/** It erases nothing. Search it last, because it needs the other places' notes. */
export function queuePlace(
  erasure: Erasure,
  patterns: readonly unknown[],
  consumer: Consumer,
  feedback: Feedback,
): Place {
  const { notes } = erasure
  const name = `queue of ${consumer.name}`
  const notChecked = (why: string): Finding => {
    if (!notes.notChecked.some((one) => one.place === name && one.why === why))
      notes.notChecked.push({ place: name, why })
    return NOTHING
  }
  const check = async (): Promise<Finding> => {
    const { inbox } = consumer
    if (inbox === undefined) return notChecked('it has no inbox, so nothing records what it has handled')
    if (consumer.hasHold === true && notes.published.size === 0)
      return notChecked(
        'a held copy can be found only through its event, and the table and the archive have none',
      )
    const meant = [...notes.published.values()].filter((event) => matchPatterns(patterns, event) !== 'no')
    const events = meant.filter(({ detail }) => metadataIn(detail)['eventId'] !== undefined)
    if (events.length < meant.length) notChecked('its inbox knows an event without metadata by another ID')
    if (events.length === 0) return NOTHING
    try {
      const awaited = await findAwaited(erasure, consumer, inbox, events, feedback)
      for (const { eventId } of [...awaited.held, ...awaited.queued]) notes.awaited.add(eventId)
      if (awaited.mayBeReplayed)
        notChecked('it has messages. If you have replayed a dead or dropped event, it may be one of them')
      return findingOf(awaited, patterns)
    } catch (error) {
      if (!isDenied(error)) throw error
      return notChecked(whyUnseen(error, erasure.options))
    }
  }
  let found = NOTHING
  return {
    name,
    isOnlyChecked: true,
    find: async () => {
      found = await check().catch((error: unknown) => ({
        events: 0,
        undelivered: ['unknown'],
        gaps: [whyFailed(error, erasure, 'consumer')],
      }))
      return found
    },
    erase: async () => ({ events: 0, gaps: found.gaps }),
  }
}

interface Awaited {
  readonly held: readonly PublishedEvent[]
  readonly queued: readonly PublishedEvent[]
  /** For how long after its publication an event can be in the queue. Milliseconds. */
  readonly lifetime: number
  /** An event is dead or dropped, but nothing shows whether the queue has another copy. */
  readonly mayBeReplayed: boolean
}

/**
 * It reads in the order in which an event moves: the held copies and the queue before the inbox. An event that is
 * nowhere may just have been redriven, so a count of 0 is believed only once it has had the time to catch up.
 */
async function findAwaited(
  erasure: Erasure,
  consumer: Consumer,
  table: InboxTable,
  events: readonly PublishedEvent[],
  { progress }: Feedback,
): Promise<Awaited> {
  const { clients, aggregate, clock, notes } = erasure
  const url = Promise.resolve(consumer.queueUrl)
  const until = (notes.deadReadAt ?? clock.now()) + COUNT_LAG
  const places = consumer.hasHold ? events.flatMap(({ position }) => position ?? []) : []
  const copies = await findHeld(clients, { consumer: consumer.name, table }, aggregate, places, clock.now())
  const isHeld = ({ eventId }: PublishedEvent): boolean => copies.some((copy) => copy.eventId === eventId)
  const attributes = await queueAttributes(clients, url)
  const retention = Number(attributes?.['MessageRetentionPeriod'] ?? MAX_RETENTION_SECONDS) * 1_000
  // The bus may try for a day before the queue's retention begins. The inbox forgets an event after its TTL.
  const lifetime = Math.min(retention + DAY, table.ttlSeconds * 1_000)
  const since = Math.max(Number(attributes?.['CreatedTimestamp'] ?? 0) * 1_000, clock.now() - lifetime)
  const dead = notes.dead.get(consumer.queueUrl)
  let unhandled = events.filter((event) => isHeld(event) || event.publishedAt >= since)
  for (;;) {
    const now = clock.now()
    const isEmpty = (await queueDepth(clients, url)) === 0
    unhandled = await notHandled(erasure, consumer, table, unhandled)
    const alive = unhandled.filter(({ eventId }) => dead?.has(eventId) !== true)
    const open = await notDropped(erasure, consumer, alive)
    const held = open.filter(isHeld)
    const queued = open.filter(
      (event) => !isHeld(event) && (!isEmpty || Math.abs(now - event.publishedAt) < COUNT_LAG),
    )
    if (held.length + queued.length === open.length || now >= until)
      return { held, queued, lifetime, mayBeReplayed: !isEmpty && open.length < unhandled.length }
    progress(() => `Waiting up to a minute for SQS to count the queue of ${consumer.name}`)
    await clock.sleep(POLL_INTERVAL)
  }
}

function findingOf({ held, queued, lifetime }: Awaited, patterns: readonly unknown[]): Finding {
  const undelivered = [
    ...(held.length === 0 ? [] : [plural(held.length, 'held event')]),
    ...(queued.length === 0 ? [] : [plural(queued.length, 'unhandled event')]),
  ]
  if (undelivered.length === 0) return NOTHING
  const unsure = queued.filter((event) => matchPatterns(patterns, event) === 'maybe')
  const end = unsure.reduce((last, { publishedAt }) => Math.max(last, publishedAt), 0) + lifetime
  const orExcluded =
    unsure.length === 0
      ? ''
      : `. The filter may have excluded ${plural(unsure.length, 'event')}. If so, run it again when the queue is empty, or after ${isoTime(end)}`
  const remedy = `\`outbox history\` shows why. Run it again once each is handled or dead${orExcluded}`
  return {
    events: 0,
    undelivered,
    gaps: [`${undelivered.join(' and ')} may still reach the handler. ${remedy}`],
  }
}

async function notHandled(
  { clients }: Erasure,
  { name }: Consumer,
  table: InboxTable,
  events: readonly PublishedEvent[],
): Promise<PublishedEvent[]> {
  const keys = events.flatMap(({ eventId: id }) => [
    inboxKey(name, id, table.keys),
    effectKey(name, id, table.keys),
  ])
  const items = await getItems(clients, table, keys, [INBOX_ATTRIBUTE.effectStatus])
  return events.filter(
    (_, at) =>
      items[2 * at] === undefined && items[2 * at + 1]?.[INBOX_ATTRIBUTE.effectStatus] !== 'COMPLETED',
  )
}

/** If the records of drops cannot be read, no event counts as dropped. */
async function notDropped(
  { clients, outbox }: Erasure,
  { name }: Consumer,
  events: PublishedEvent[],
): Promise<PublishedEvent[]> {
  if (events.length === 0) return events
  const { drops } = await readRecords(clients, outbox).catch(() => ({ drops: [] }))
  const dropped = new Set(drops.flatMap(({ consumer, eventId }) => (consumer === name ? [eventId] : [])))
  return events.filter(({ eventId }) => !dropped.has(eventId))
}
