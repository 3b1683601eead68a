// A consumer's own queue. Receiving from it would use up tries, so its inbox has to tell what is still on its way.

import { effectKey, INBOX_ATTRIBUTE, type InboxTable, inboxKey } from '../../../lib/consumer/inbox-store.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { isDenied } from '../errors.js'
import { getItems } from '../shared/aws/get-items.js'
import { queueAttributes, queueDepth } from '../shared/aws/queues.js'
import { COUNT_LAG } from '../shared/aws/unseen-messages.js'
import { type Consumer, whyUnseen } from '../shared/consumers/consumer.js'
import { findHeld } from '../shared/consumers/held-events.js'
import { readRecords } from '../shared/events/drop-records.js'
import { matchPatterns } from '../shared/events/pattern-match.js'
import { plural } from '../text.js'
import type { PublishedEvent } from './notes.js'
import { type Erasure, type Finding, type Place, whyFailed } from './place.js'

const NOTHING: Finding = { events: 0, undelivered: [], gaps: [] }
const DAY = 86_400_000
const MAX_RETENTION_SECONDS = 14 * 86_400

/** It erases nothing. Search it last, because it needs the other places' notes. */
export function queuePlace(erasure: Erasure, patterns: readonly unknown[], consumer: Consumer): Place {
  const { notes } = erasure
  const name = `queue of ${consumer.name}`
  const notChecked = (why: string): Finding => {
    notes.notChecked.push({ place: name, why })
    return NOTHING
  }
  const check = async (): Promise<Finding> => {
    const { inbox } = consumer
    if (inbox === undefined) return notChecked('it has no inbox, so nothing records what it has handled')
    const dead = notes.dead.get(consumer.queueUrl)
    const meant = [...notes.published.values()].filter(
      (event) => matchPatterns(patterns, event) !== 'no' && dead?.has(event.eventId) !== true,
    )
    const events = meant.filter(({ detail }) => metadataIn(detail)['eventId'] !== undefined)
    if (events.length < meant.length) notChecked('its inbox knows an event without metadata by another ID')
    try {
      return events.length === 0 ? NOTHING : await findAwaited(erasure, consumer, inbox, events)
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

/** It reads in the order in which an event moves: the held copies and the queue before the inbox. */
async function findAwaited(
  erasure: Erasure,
  consumer: Consumer,
  table: InboxTable,
  events: readonly PublishedEvent[],
): Promise<Finding> {
  const { clients, aggregate, clock, notes } = erasure
  const places = consumer.hasHold ? events.flatMap(({ position }) => position ?? []) : []
  const copies = await findHeld(clients, { consumer: consumer.name, table }, aggregate, places, clock.now())
  const heldIds = new Set(copies.map(({ eventId }) => eventId))
  const mayBeQueued = await queueTest(erasure, consumer, table)
  const suspects = events.filter((event) => heldIds.has(event.eventId) || mayBeQueued(event))
  const ids = await notDropped(erasure, consumer, await notHandled(erasure, consumer, table, suspects))
  for (const id of ids) notes.awaited.add(id)
  const held = ids.filter((id) => heldIds.has(id)).length
  const undelivered = [
    ...(held === 0 ? [] : [plural(held, 'held event')]),
    ...(held === ids.length ? [] : [plural(ids.length - held, 'unhandled event')]),
  ]
  const remedy = '`outbox history` shows why. Run it again once each is handled or dead'
  const gaps = ids.length === 0 ? [] : [`${undelivered.join(' and ')} may still reach the handler. ${remedy}`]
  return { events: 0, undelivered, gaps }
}

/** Returns whether an unhandled event can be in the queue. A count of 0 does not rule out one that has just arrived. */
async function queueTest(
  { clients, clock }: Erasure,
  { queueUrl }: Consumer,
  { ttlSeconds }: InboxTable,
): Promise<(event: PublishedEvent) => boolean> {
  const url = Promise.resolve(queueUrl)
  const [attributes, depth] = await Promise.all([queueAttributes(clients, url), queueDepth(clients, url)])
  const retention = Number(attributes?.['MessageRetentionPeriod'] ?? MAX_RETENTION_SECONDS) * 1_000
  const createdAt = Number(attributes?.['CreatedTimestamp'] ?? 0) * 1_000
  const now = clock.now()
  // The bus may try for a day before the queue's retention begins. The inbox forgets an event after its TTL.
  const since = Math.max(createdAt, now - retention - DAY, now - ttlSeconds * 1_000)
  return ({ publishedAt }) => publishedAt >= since && (depth !== 0 || Math.abs(now - publishedAt) < COUNT_LAG)
}

async function notHandled(
  { clients }: Erasure,
  { name }: Consumer,
  table: InboxTable,
  events: readonly PublishedEvent[],
): Promise<string[]> {
  const ids = events.map(({ eventId }) => eventId)
  const keys = ids.flatMap((id) => [inboxKey(name, id, table.keys), effectKey(name, id, table.keys)])
  const items = await getItems(clients, table, keys, [INBOX_ATTRIBUTE.effectStatus])
  return ids.filter(
    (_, at) =>
      items[2 * at] === undefined && items[2 * at + 1]?.[INBOX_ATTRIBUTE.effectStatus] !== 'COMPLETED',
  )
}

/** If the records of drops cannot be read, no event counts as dropped. */
async function notDropped(
  { clients, outbox }: Erasure,
  { name }: Consumer,
  ids: string[],
): Promise<string[]> {
  if (ids.length === 0) return ids
  const { drops } = await readRecords(clients, outbox).catch(() => ({ drops: [] }))
  const dropped = new Set(drops.flatMap(({ consumer, eventId }) => (consumer === name ? [eventId] : [])))
  return ids.filter((id) => !dropped.has(id))
}
