// A consumer's own queue. Receiving from it would use up tries, so its inbox has to tell what is still on its way.

import { isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { queueAttributes, queueDepth } from '../shared/aws/queues.js'
import { COUNT_LAG } from '../shared/aws/unseen-messages.js'
import { type Consumer, explainReadError } from '../shared/deployment/consumer.js'
import { expectedDelivery, type Subscription } from '../shared/deployment/expected-delivery.js'
import { restartsIn } from '../shared/events/places.js'
import type { ConsumerEvidence } from '../shared/outcomes/evidence.js'
import type { OutcomeKind } from '../shared/outcomes/outcome.js'
import { readAggregateRecords, readOutcomes } from '../shared/outcomes/read-outcomes.js'
import { isoTime, plural } from '../text.js'
import { isBare, type PublishedEvent } from './notes.js'
import { type Erasure, type Finding, NOTHING, type Place, whyFailed } from './place.js'

const DAY = 86_400_000
const POLL_INTERVAL = 5_000
const MAX_RETENTION_SECONDS = 14 * 86_400

/** The consumer's deployed subscription, if the role may read it. */
type ReadSubscription = () => Promise<Subscription | undefined>

/** It erases nothing. Search it last, because it needs the other places' notes. */
export function queuePlace(
  erasure: Erasure,
  patterns: readonly unknown[],
  consumer: Consumer,
  feedback: Feedback,
  subscription: ReadSubscription,
): Place {
  const { notes } = erasure
  const name = `queue of ${consumer.name}`
  const notChecked = (why: string): Finding => {
    notes.addNotChecked(name, why)
    return NOTHING
  }
  const wasDead = new Set<string | null>()
  const check = async (): Promise<Finding> => {
    const { inbox } = consumer
    if (inbox === undefined) return notChecked('it has no inbox, so nothing records what it has handled')
    if (consumer.hasHold === true && notes.published.size === 0)
      return notChecked(
        'a held copy can be found only through its event, and the table and the archive have none',
      )
    const meant = notes.listMatching(patterns)
    const events = meant.filter((event) => !isBare(event))
    if (events.length < meant.length) notChecked('its inbox knows an event without metadata by another ID')
    if (events.length === 0) return NOTHING
    try {
      const queue = await readQueue(
        erasure,
        { ...consumer, inbox, patterns },
        { events, wasDead, subscription },
        feedback,
      )
      const { held, unfinished: queued, unrecorded: unsure, setAside, passed } = queue
      for (const { eventId } of notes.dead.get(consumer.queueUrl) ?? []) wasDead.add(eventId)
      for (const { eventId } of [...held, ...queued]) notes.awaited.add(eventId)
      if (setAside.length > 0)
        notChecked(
          'it has messages. A dead, dropped or ignored event may be one of them, if it was replayed or is late',
        )
      if (passed.length > 0)
        notChecked('its position has passed some events without a record. A late copy may still arrive')
      if (unsure.length > 0)
        notChecked(
          'it has no record of some events, which it may have ignored. A queued copy may still arrive',
        )
      return findingOf(erasure, { held, queued, unsure }, queue.lifetime)
    } catch (error) {
      if (!isDenied(error)) throw error
      return notChecked(explainReadError(error, erasure.options))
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

type Group = 'held' | 'unfinished' | 'unrecorded' | 'setAside' | 'passed'

/** What each outcome means for an erasure. Without a group, the consumer is done with the event. */
const GROUPS: Readonly<Record<OutcomeKind, Group | undefined>> = {
  handled: undefined,
  notMeant: undefined,
  unpublished: undefined,
  held: 'held',
  started: 'unfinished',
  ahead: 'unfinished',
  unrecorded: 'unrecorded',
  unread: 'unrecorded',
  ignored: 'setAside',
  dead: 'setAside',
  dropped: 'setAside',
  skipped: 'unfinished',
  passed: 'passed',
}

/** A dead letter that has gone since the plan without a record was probably redriven, wherever the position is. */
function groupOf(kind: OutcomeKind, wasDead: boolean): Group | undefined {
  const isSilent = kind === 'ignored' || kind === 'passed' || GROUPS[kind] === 'unrecorded'
  return wasDead && isSilent ? 'unfinished' : GROUPS[kind]
}

interface Sought {
  readonly events: readonly PublishedEvent[]
  /** The IDs of those that were dead letters at an earlier check. */
  readonly wasDead: ReadonlySet<string | null>
  readonly subscription: ReadSubscription
}

/** The events that can be in the queue. */
interface InQueue extends Readonly<Record<Group, readonly PublishedEvent[]>> {
  /** For how long after its publication an event can be there. Milliseconds. */
  readonly lifetime: number
}

/**
 * It reads in the order in which an event moves: the queue before the inbox. An event that is nowhere may just have been
 * redriven, so a count of 0 is believed only once it has had the time to catch up.
 */
async function readQueue(
  { clients, outbox, aggregate, options, clock, notes }: Erasure,
  consumer: Consumer & Required<Pick<ConsumerEvidence, 'inbox' | 'patterns'>>,
  { events, wasDead, subscription }: Sought,
  { progress }: Feedback,
): Promise<InQueue> {
  const url = Promise.resolve(consumer.queueUrl)
  const until = (notes.deadReadAt ?? clock.now()) + COUNT_LAG
  const attributes = await queueAttributes(clients, url)
  const retention = Number(attributes?.['MessageRetentionPeriod'] ?? MAX_RETENTION_SECONDS) * 1_000
  // The bus may try for a day before the queue's retention begins. The inbox forgets an event after its TTL.
  const lifetime = Math.min(retention + DAY, consumer.inbox.ttlSeconds * 1_000)
  const since = Math.max(Number(attributes?.['CreatedTimestamp'] ?? 0) * 1_000, clock.now() - lifetime)
  // If the records cannot be read, no event counts as dropped, and a passed one may have been skipped.
  const records = await readAggregateRecords(clients, outbox, aggregate).catch(() => undefined)
  const hasRestarted = consumer.hasHold === true && restartsIn(events).firsts.length > 0
  const letters = notes.dead.get(consumer.queueUrl) ?? []
  for (;;) {
    const now = clock.now()
    const depth = await queueDepth(clients, url)
    // The place of its dead letters reports their gaps and its undelivered queue.
    const evidence = { ...consumer, letters, letterGaps: [], queued: depth ?? 0, undelivered: 0 }
    const facts = { aggregate, events, records, hasRestarted, now }
    const { outcomes, unread } = await readOutcomes(clients, evidence, facts, options)
    // The inbox is still worth checking for a role that may not read positions.
    for (const { part, error } of unread) if (part !== 'position' || !isDenied(error)) throw error
    const deployed = outcomes.some(({ kind }) => kind === 'passed') ? await subscription() : undefined
    // An event that had a handler was not ignored. It is late, and still runs when it arrives.
    const isLate = events.map(
      (event) => deployed && expectedDelivery(deployed, event, event.publishedAt).kind === 'expected',
    )
    const groups = outcomes
      .map(({ kind }, at) =>
        kind === 'passed' && (records === undefined || isLate[at]) ? 'unrecorded' : kind,
      )
      .map((kind, at) => groupOf(kind, wasDead.has(events[at]?.eventId ?? '')))
    const of = (group: Group): PublishedEvent[] =>
      events.filter(
        ({ publishedAt }, at) => groups[at] === group && (group === 'held' || publishedAt >= since),
      )
    const mayBeQueued = ({ publishedAt }: PublishedEvent): boolean =>
      depth !== 0 || Math.abs(now - publishedAt) < COUNT_LAG
    if ([...of('unfinished'), ...of('unrecorded')].every(mayBeQueued) || now >= until)
      return {
        held: of('held'),
        unfinished: of('unfinished').filter(mayBeQueued),
        unrecorded: of('unrecorded').filter(mayBeQueued),
        setAside: depth === 0 ? [] : of('setAside'),
        passed: of('passed'),
        lifetime,
      }
    progress(() => `Waiting up to a minute for SQS to count the queue of ${consumer.name}`)
    await clock.sleep(POLL_INTERVAL)
  }
}

/** A consumer stores nothing for an event that it ignores, so `--undelivered` does not wait for an `unsure` one. */
function findingOf(
  { options }: Erasure,
  { held, queued, unsure }: Readonly<Record<'held' | 'queued' | 'unsure', readonly PublishedEvent[]>>,
  lifetime: number,
): Finding {
  const count = ({ length }: readonly PublishedEvent[], noun: string): string[] =>
    length === 0 ? [] : [plural(length, noun)]
  const awaited = [...count(held, 'held event'), ...count(queued, 'unhandled event')]
  const gaps: string[] = []
  if (awaited.length > 0)
    gaps.push(
      `${awaited.join(' and ')} may still reach the handler. ${inlineCommand(options.json ? 'history' : 'history <Type/id>')} shows why. Run it again once each is handled or dead, or the queue is empty`,
    )
  if (unsure.length > 0 && options.undelivered !== true) {
    const end = unsure.reduce((last, { publishedAt }) => Math.max(last, publishedAt), 0) + lifetime
    gaps.push(
      `${plural(unsure.length, 'event')} may still reach the handler, or may have been ignored or filtered out. ` +
        `Run it again when the queue is empty, or after ${isoTime(end)}. To go ahead now, use --undelivered`,
    )
  }
  return { events: 0, undelivered: [...awaited, ...count(unsure, 'unrecorded event')], gaps }
}
