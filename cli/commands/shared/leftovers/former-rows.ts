// Finds the events that wait in a former table, or that have a former source.

import { DescribeTableCommand } from '@aws-sdk/client-dynamodb'
import { isNotFound } from '../../../../lib/errors.js'
import { UNPUBLISHED_OWNERS } from '../../../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, OWNER_INDEX, type Owner } from '../../../../lib/store/layout.js'
import { indexPages, OwnerIndex } from '../../../../lib/store/owner-index.js'
import { isExpiring, keyAttributes, type RowKey, SHARD_NAMES, shardKey } from '../../../../lib/store/row.js'
import { type FoundRows, inEventOrder, scanRows } from '../../../../lib/store/scan-rows.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { getItems } from '../aws/get-items.js'
import { tableKeyNames } from '../aws/table-keys.js'
import type { Leftover } from './leftover.js'

export type RowTable = Pick<OutboxResources, 'tableName' | 'keys' | 'ttlAttribute'>

export interface FormerTable extends RowTable {
  readonly streamArn?: string
  /** An app may remove the outbox's index from its table in the same deployment. */
  readonly hasIndex: boolean
}

/** Undefined if the table was deleted. @throws the SDK's error */
export async function describeFormerTable(
  { dynamodb }: AwsClients,
  { ttlAttribute }: OutboxResources,
  tableName: string,
): Promise<FormerTable | undefined> {
  const { Table } =
    (await dynamodb.send(new DescribeTableCommand({ TableName: tableName })).catch((error: unknown) => {
      if (!isNotFound(error)) throw error
    })) ?? {}
  if (Table === undefined) return undefined
  const hasIndex = (Table.GlobalSecondaryIndexes ?? []).some(({ IndexName }) => IndexName === OWNER_INDEX)
  const [partitionKey = '', sortKey] = tableKeyNames({ KeySchema: Table.KeySchema ?? [] })
  const keys = sortKey === undefined ? { partitionKey } : { partitionKey, sortKey }
  return { tableName, keys, ttlAttribute, streamArn: Table.LatestStreamArn, hasIndex }
}

const PAGE = 200
const CONCURRENT_PARTITIONS = 8

/**
 * This Region's rows that have one of these owners, oldest first.
 *
 * @param maxPages for each of an owner's 32 partitions of the index
 * @throws the SDK's error
 */
async function queryRows(
  clients: AwsClients,
  table: RowTable,
  owners: readonly Owner[],
  maxPages?: number,
): Promise<FoundRows> {
  const region = await clients.region()
  const index = new OwnerIndex(clients.documents, table)
  const keys: RowKey[] = []
  const shards = owners.flatMap((owner) => SHARD_NAMES.map((name) => shardKey(owner, region, name)))
  const readToEnd = async (shard: string): Promise<boolean> => {
    for await (const { entries, next } of indexPages(index, { shard, limit: PAGE }, { maxPages })) {
      // A published row that has its TTL waits for nothing.
      keys.push(...entries.flatMap(({ key, due }) => (isExpiring(due) ? [] : key)))
      if (next === undefined) return true
    }
    return false
  }
  const ends = await mapConcurrently(shards, readToEnd, { concurrency: CONCURRENT_PARTITIONS })
  return { keys: inEventOrder(keys), isComplete: ends.every(Boolean) }
}

/** How far `doctor` reads: one page of each of the index's partitions, or about 2,500 read units of a scan. */
export const GLANCE = { indexPages: 1, scanPages: 10 } as const

/** A former table's pending, scheduled and dead rows. @throws the SDK's error */
export function findUnpublishedRows(
  clients: AwsClients,
  table: FormerTable,
  limits?: typeof GLANCE,
): Promise<FoundRows> {
  return findRows(clients, table, UNPUBLISHED_OWNERS, limits)
}

/** A former table's first published rows that still wait for the archive. @throws the SDK's error */
export function findUnarchivedRows(clients: AwsClients, table: FormerTable): Promise<FoundRows> {
  return findRows(clients, table, [OWNER.archive], GLANCE)
}

/** A table that has lost its index is scanned. */
async function findRows(
  clients: AwsClients,
  table: FormerTable,
  owners: readonly Owner[],
  limits?: typeof GLANCE,
): Promise<FoundRows> {
  if (table.hasIndex) return queryRows(clients, table, owners, limits?.indexPages)
  const region = await clients.region()
  const filter = {
    expression: owners.map((owner) => `begins_with(#shard, :${owner})`).join(' OR '),
    names: { '#shard': ATTRIBUTE.shard },
    values: Object.fromEntries(owners.map((owner) => [`:${owner}`, `${owner}#${region}#`])),
  }
  const { keys, isComplete } = await scanRows(clients.documents, table, {
    filter,
    maxPages: limits?.scanPages,
  })
  return { keys: inEventOrder(keys), isComplete }
}

/** The unpublished rows that have a former or unlisted source. @throws the SDK's error */
export async function findWaitingRows(
  clients: AwsClients,
  outbox: OutboxResources,
  { address: source }: Leftover,
  maxPages?: number,
): Promise<FoundRows> {
  const { keys, isComplete } = await queryRows(clients, outbox, UNPUBLISHED_OWNERS, maxPages)
  const wanted = keys.map((key) => keyAttributes(key, outbox.keys))
  const items = await getItems(clients, outbox, wanted, [ATTRIBUTE.source])
  return { keys: keys.filter((_, place) => items[place]?.[ATTRIBUTE.source] === source), isComplete }
}

/**
 * The rows that went out under a former source after the deployment began. They are in no index, so this scans the table.
 *
 * @param maxPages of 1 MB
 * @throws the SDK's error
 */
export function findSentRows(
  clients: AwsClients,
  outbox: OutboxResources,
  { address: source, leftAt }: Leftover,
  maxPages?: number,
): Promise<FoundRows> {
  const filter = {
    expression: '#source = :source AND #sentAt >= :leftAt',
    names: { '#source': ATTRIBUTE.source, '#sentAt': ATTRIBUTE.publishedAt },
    values: { ':source': source, ':leftAt': new Date(leftAt).toISOString() },
  }
  return scanRows(clients.documents, outbox, { filter, maxPages })
}
