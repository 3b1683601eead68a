// Takes back the inbox's records of the events that are about to be sent. `handled-runs.ts` explains the whole.

import { PutCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { FAILED_TRY_LOCK } from '../../../../lib/consumer/inbox/effect-records.js'
import {
  effectKey,
  INBOX_ATTRIBUTE,
  type InboxTable,
  inboxKey,
} from '../../../../lib/consumer/inbox/inbox-store.js'
import { errorName, isConditionFailure } from '../../../../lib/errors.js'
import type { TransactItem } from '../../../../lib/outbox/transact-item.js'
import { backoff } from '../../../../lib/util/backoff.js'
import type { Clock } from '../../../../lib/util/clock.js'
import type { ReplayedEvent } from '../../../replay/replayed-event.js'
import { CliError, isDenied } from '../../errors.js'
import type { AwsClients } from '../../shared/aws/clients.js'
import type { OutboxResources } from '../../shared/aws/find-outbox.js'
import { explainReadError } from '../../shared/deployment/consumer.js'
import { logSecondRuns } from '../../shared/events/second-run-log.js'
import {
  type Reopening,
  readReopenings,
  reopeningAttributes,
  reopeningKey,
} from '../../shared/outcomes/reopenings.js'
import type { ConsumerWithInbox, HandledRun, HandledRuns, Item } from './handled-runs.js'

export interface Reopener {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly runs: HandledRuns
  /** The operator's ARN. */
  readonly by: string
  readonly clock: Clock
}

const MAX_TRIES = 8
/** Milliseconds. */
const BACKOFF = { base: 100, cap: 5_000, random: Math.random } as const

/**
 * The grants of 0.18.0 allow no delete in an inbox. So this tries the write that a reopening needs, under a condition that
 * cannot hold, before the command has stored anything.
 *
 * @throws CliError, the SDK's error
 */
export async function assertMayReopen({ clients, runs }: Reopener): Promise<void> {
  const { name, inbox, effects } = runs.consumer
  const key = reopeningKey(name, 'none', inbox.keys)
  const never = {
    TableName: inbox.tableName,
    ConditionExpression: 'attribute_exists(#key)',
    ExpressionAttributeNames: { '#key': inbox.keys.partitionKey },
  }
  const write = effects === 'outside' ? { Put: { ...never, Item: key } } : { Delete: { ...never, Key: key } }
  await clients.documents
    .send(new TransactWriteCommand({ TransactItems: [write] }))
    .catch((error: unknown) => {
      if (!isCancelled(error)) throw explainDenial(error, runs)
    })
}

/**
 * When it returns, no event still has the record of its run in the range, whichever command took that back.
 *
 * @throws CliError, the SDK's error
 */
export async function reopenEvents(reopener: Reopener, events: readonly ReplayedEvent[]): Promise<void> {
  const { clients, outbox, runs, clock } = reopener
  const now = clock.now()
  // This comes first, so that the hourly check learns of every event that a killed command has reopened.
  await logSecondRuns(clients, outbox, { consumer: runs.consumer.name, events, now })
  let eventIds = events.map(({ eventId }) => eventId)
  // A cancelled transaction has met another command, or throttling. Only a new read shows whether it is still needed.
  for (let tries = 1; ; tries += 1) {
    const found = await runs.read(eventIds)
    const results = await Promise.allSettled(
      eventIds.map(
        (eventId, at) => found[at]?.state === 'handled' && reopen(reopener, eventId, found[at], now),
      ),
    )
    const errors = results.flatMap((result): unknown[] =>
      result.status === 'rejected' ? [result.reason] : [],
    )
    if (errors.length === 0) return
    const lasting = errors.find((error) => !isCancelled(error))
    if (lasting !== undefined || tries === MAX_TRIES) throw explainDenial(lasting ?? errors[0], runs)
    eventIds = eventIds.filter((_, at) => results[at]?.status === 'rejected')
    await clock.sleep(backoff({ ...BACKOFF, tries }))
  }
}

async function reopen(
  { clients, runs, by }: Reopener,
  eventId: string,
  run: HandledRun,
  now: number,
): Promise<void> {
  const { name, inbox } = runs.consumer
  const { tableName: TableName, keys } = inbox
  const reopening = { handledAt: run.at, reopenedAt: now, reopenedBy: by }
  const TransactItems: TransactItem[] = [
    { Put: { TableName, Item: reopeningItem(runs.consumer, eventId, reopening) } },
  ]
  if (run.record !== undefined) {
    const condition = ifUnchanged(run.record, [INBOX_ATTRIBUTE.handledAt])
    TransactItems.push({ Delete: { TableName, Key: inboxKey(name, eventId, keys), ...condition } })
  }
  if (run.effect !== undefined) {
    // This is the record of a paused try. So the handler gets `wasTried`, and `giveUpAfter` counts from its next try.
    const { effectStatus, inProgressUntil } = INBOX_ATTRIBUTE
    const tried = {
      [effectStatus]: 'INPROGRESS',
      [inProgressUntil]: FAILED_TRY_LOCK,
      ...expiryAfter(now, inbox),
    }
    const condition = ifUnchanged(run.effect, [effectStatus, inProgressUntil, inbox.ttlAttribute])
    TransactItems.push({
      Put: { TableName, Item: { ...effectKey(name, eventId, keys), ...tried }, ...condition },
    })
  }
  await clients.documents.send(new TransactWriteCommand({ TransactItems }))
}

/** Notes that the queue has accepted these events, so that a repeated command leaves them out. @throws the SDK's error */
export async function markSent(
  { clients, runs: { consumer } }: Reopener,
  events: readonly ReplayedEvent[],
): Promise<void> {
  const eventIds = events.map(({ eventId }) => eventId)
  const reopenings = await readReopenings(clients, consumer, eventIds)
  const marks = eventIds.map(async (eventId, at) => {
    const reopening = reopenings[at]
    if (reopening === undefined || reopening.isSent) return
    const Item = reopeningItem(consumer, eventId, { ...reopening, isSent: true })
    const condition = ifUnchanged(Item, [INBOX_ATTRIBUTE.handledAt])
    await clients.documents
      .send(new PutCommand({ TableName: consumer.inbox.tableName, Item, ...condition }))
      .catch((error: unknown) => {
        if (!isConditionFailure(error)) throw error
      })
  })
  await Promise.all(marks)
}

function reopeningItem({ name, inbox }: ConsumerWithInbox, eventId: string, reopening: Reopening): Item {
  const key = reopeningKey(name, eventId, inbox.keys)
  return { ...key, ...reopeningAttributes(reopening), ...expiryAfter(reopening.reopenedAt, inbox) }
}

function expiryAfter(time: number, { ttlAttribute, ttlSeconds }: InboxTable): Item {
  return { [ttlAttribute]: Math.ceil(time / 1_000) + ttlSeconds }
}

/** Fails if another command has reopened the event since it was read, even if the event has run again since. */
function ifUnchanged(item: Item, attributes: readonly string[]): object {
  const present = attributes.filter((name) => name in item)
  return {
    ConditionExpression: present.map((_, at) => `#${at} = :${at}`).join(' AND '),
    ExpressionAttributeNames: Object.fromEntries(present.map((name, at) => [`#${at}`, name])),
    ExpressionAttributeValues: Object.fromEntries(present.map((name, at) => [`:${at}`, item[name]])),
  }
}

function isCancelled(error: unknown): boolean {
  return errorName(error) === 'TransactionCanceledException'
}

function explainDenial(error: unknown, { consumer }: HandledRuns): unknown {
  if (!isDenied(error)) return error
  const why = explainReadError(error, {}, 'outbox.grantOnCall')
  return new CliError(`Cannot reopen the events of ${consumer.name}, because ${why} with this release`)
}
