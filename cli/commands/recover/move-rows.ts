// Brings back the events of a former table, or of a former or unlisted source. Each becomes a row that today's outbox
// delivers.

import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { UNLISTED_SOURCE } from '../../../lib/delivery/unlisted-source.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { ATTRIBUTE, OWNER, ownerOf } from '../../../lib/store/layout.js'
import {
  fenceTime,
  keyAttributes,
  newFence,
  type RowKey,
  rowIdentity,
  rowKey,
  shardKey,
  shardOf,
} from '../../../lib/store/row.js'
import { inEventOrder } from '../../../lib/store/scan-rows.js'
import type { Clock } from '../../../lib/util/clock.js'
import type { Feedback } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { getItems } from '../shared/aws/get-items.js'
import { hasRelay } from '../shared/leftovers/contents.js'
import {
  describeFormerTable,
  findSentRows,
  findUnpublishedRows,
  findWaitingRows,
  type RowTable,
} from '../shared/leftovers/former-rows.js'
import type { Leftover } from '../shared/leftovers/leftover.js'
import { deleteNotices } from '../shared/rows/notices.js'
import type { AssertPaused } from './paused-delivery.js'
import type { Tally } from './tally.js'
import type { ChooseSource } from './unlisted-source.js'

type Item = Record<string, unknown>
type Writes = NonNullable<TransactWriteCommand['input']['TransactItems']>

interface RowMove extends Pick<Feedback, 'isInterrupted'> {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly leftover: Leftover
  readonly now: number
  readonly clock: Clock
  readonly tally: Tally
  /** Only while no worker can run. */
  readonly assertPaused?: AssertPaused
  /** @default - today's default source */
  readonly chooseSource?: ChooseSource
}

export interface FormerRows {
  readonly table: RowTable
  /** Oldest first. */
  readonly keys: readonly RowKey[]
}

/** Unlike `doctor`, it searches without a limit. @throws the SDK's error */
export async function findRows(
  clients: AwsClients,
  outbox: OutboxResources,
  leftover: Leftover,
): Promise<FormerRows | 'deleted' | 'in use'> {
  if (leftover.kind === 'source') {
    // In this order, a row that is published meanwhile is still found.
    const waiting = await findWaitingRows(clients, outbox, leftover)
    // What has gone out under such a source may have reached those whom it was meant for.
    if (leftover.wasNeverDefault) return { table: outbox, keys: waiting.keys }
    const sent = await findSentRows(clients, outbox, leftover)
    return { table: outbox, keys: inEventOrder([...waiting.keys, ...sent.keys]) }
  }
  const table = await describeFormerTable(clients, outbox, leftover.address)
  if (table === undefined) return 'deleted'
  if (await hasRelay(clients, table)) return 'in use'
  return { table, keys: (await findUnpublishedRows(clients, table)).keys }
}

const ROWS_PER_CHECK = 50

/** One row at a time, so that the relay sees an aggregate's events in order. @throws CliError, the SDK's error */
export async function moveRows(move: RowMove, { table, keys }: FormerRows): Promise<void> {
  const { clients, outbox, leftover, tally, clock, isInterrupted, assertPaused } = move
  const place = { region: await clients.region(), caller: await clients.caller() }
  const redriven: { key: RowKey; diedAt: string }[] = []
  for (const [index, key] of keys.entries()) {
    if (isInterrupted()) break
    if (index % ROWS_PER_CHECK === 0) await assertPaused?.()
    const [row] = await getItems(clients, table, [keyAttributes(key, table.keys)])
    if (row === undefined || (leftover.kind === 'source' && row[ATTRIBUTE.source] !== leftover.address))
      continue
    const TransactItems =
      leftover.kind === 'source' ? withNewSource(move, key, row, place) : intoNewTable(move, key, row, table)
    if (typeof TransactItems === 'string') {
      tally.leave(TransactItems)
      continue
    }
    let refusal = await write(clients, TransactItems)
    // Today's table may be a copy of the former one. It has the event then, so only the former row must go.
    if (leftover.kind === 'table' && refusal === 'ConditionalCheckFailed')
      refusal = await write(clients, TransactItems.slice(1))
    if (refusal === undefined) tally.move()
    else tally.leave('its row has just changed. Run the command again')
    if (refusal === undefined && leftover.kind === 'source' && hasDiedOfSource(row))
      redriven.push({ key, diedAt: String(row[ATTRIBUTE.diedAt]) })
  }
  const { deadLetterQueueUrl } = outbox
  if (redriven.length > 0 && deadLetterQueueUrl !== undefined)
    await deleteNotices(clients, { ...outbox, deadLetterQueueUrl }, redriven, { clock })
  await assertPaused?.()
}

function hasDiedOfSource(row: Item): boolean {
  return row[ATTRIBUTE.status] === 'DEAD' && String(row[ATTRIBUTE.error]).startsWith(`${UNLISTED_SOURCE}:`)
}

/** @returns the first write's code, if DynamoDB cancels the transaction */
async function write({ documents }: AwsClients, TransactItems: Writes): Promise<string | undefined> {
  try {
    await documents.send(new TransactWriteCommand({ TransactItems }))
    return undefined
  } catch (error) {
    if (!(error instanceof TransactionCanceledException)) throw error
    return error.CancellationReasons?.[0]?.Code ?? 'None'
  }
}

/** The outbox's own attributes, without the keys and the TTL. */
function attributesOf(row: Item): Item {
  return Object.fromEntries(
    Object.values(ATTRIBUTE).flatMap((name) => (name in row ? [[name, row[name]]] : [])),
  )
}

/** The row keeps its state, so a scheduled event keeps its time, and a dead letter stays dead. */
function intoNewTable(
  { outbox, leftover }: RowMove,
  key: RowKey,
  row: Item,
  table: RowTable,
): Writes | string {
  const identity = rowIdentity(key)
  if (identity === undefined) return 'it is not an outbox row'
  const isOurs = leftover.sources?.includes(String(row[ATTRIBUTE.source])) === true
  const Item = {
    ...attributesOf(row),
    ...(isOurs ? { [ATTRIBUTE.source]: outbox.environment[ENVIRONMENT.source] } : {}),
    ...keyAttributes(rowKey(identity, outbox.keys), outbox.keys),
  }
  const isNew = {
    ConditionExpression: 'attribute_not_exists(#key)',
    ExpressionAttributeNames: { '#key': outbox.keys.partitionKey },
  }
  return [
    { Put: { TableName: outbox.tableName, Item, ...isNew } },
    { Delete: { TableName: table.tableName, Key: keyAttributes(key, table.keys) } },
  ]
}

/**
 * A row that went out under the former source starts again, and so does one that is dead because of its source. A scheduled
 * or any other dead one gets a new fence, which voids any earlier read. One that is due keeps its fence and so its place,
 * because the relay sends only a row that has its stream record's.
 */
function withNewSource(
  { outbox, now, assertPaused, chooseSource }: RowMove,
  key: RowKey,
  row: Item,
  { region, caller }: { readonly region: string; readonly caller: string },
): Writes | string {
  const identity = rowIdentity(key)
  if (identity === undefined) return 'it is not an outbox row'
  const status = row[ATTRIBUTE.status]
  const due = String(row[ATTRIBUTE.due])
  const isDue = status === 'PENDING' && ownerOf(String(row[ATTRIBUTE.shard])) !== OWNER.schedule
  if (isDue && assertPaused === undefined)
    return `it is being delivered. Run the command again after ${inlineCommand('pause')}, or once it is published`
  const choice = chooseSource?.(String(row[ATTRIBUTE.type])) ?? {
    source: outbox.environment[ENVIRONMENT.source],
  }
  if ('refusal' in choice) return choice.refusal
  const redrive = hasDiedOfSource(row) && {
    [ATTRIBUTE.redrivenAt]: new Date(now).toISOString(),
    [ATTRIBUTE.redrivenBy]: caller,
  }
  const { [ATTRIBUTE.publishedAt]: _, ...attributes } = attributesOf(row)
  const state =
    status === 'PUBLISHED' || redrive
      ? {
          [ATTRIBUTE.status]: 'PENDING',
          [ATTRIBUTE.shard]: shardKey(
            OWNER.retry,
            region,
            shardOf(identity.aggregateType, identity.aggregateId),
          ),
          [ATTRIBUTE.due]: newFence(now),
          ...Object.fromEntries(TRIES.map((name) => [name, undefined])),
        }
      : { [ATTRIBUTE.due]: isDue ? due : newFence(fenceTime(due)) }
  const next = { ...attributes, ...state, ...redrive, [ATTRIBUTE.source]: choice.source }
  const Item = Object.fromEntries(Object.entries(next).filter(([, value]) => value !== undefined))
  return [
    {
      Put: {
        TableName: outbox.tableName,
        Item: { ...Item, ...keyAttributes(key, outbox.keys) },
        ConditionExpression: '#status = :status AND #due = :due',
        ExpressionAttributeNames: { '#status': ATTRIBUTE.status, '#due': ATTRIBUTE.due },
        ExpressionAttributeValues: { ':status': status, ':due': due },
      },
    },
  ]
}

/** What a row remembers of its earlier delivery. */
const TRIES: readonly string[] = [ATTRIBUTE.attempts, ATTRIBUTE.failedAt, ATTRIBUTE.error, ATTRIBUTE.claims]
