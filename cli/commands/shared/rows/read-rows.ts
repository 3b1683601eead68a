import { GetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../../lib/aws/paginate.js'
import { ATTRIBUTE, OWNER_INDEX, type Owner } from '../../../../lib/store/layout.js'
import type { OutboxStore, StoredRow } from '../../../../lib/store/outbox-store.js'
import type { IndexCursor } from '../../../../lib/store/owner-index.js'
import { readWithRetries } from '../../../../lib/store/read-with-retries.js'
import {
  keyAttributes,
  keyOf,
  type RowKey,
  rowIdentity,
  SHARD_NAMES,
  shardKey,
} from '../../../../lib/store/row.js'
import { type Clock, systemClock } from '../../../../lib/util/clock.js'
import { chunk, mapConcurrently } from '../../../../lib/util/collections.js'
import { CliError } from '../../errors.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { projection } from '../aws/get-items.js'

/** The pauses between these tries add up to between 10 and 21 seconds. */
const MAX_TRIES = 10

/**
 * Returns the rows by `keyText`, from consistent reads. Rows that are gone are absent.
 *
 * @throws CliError if the table stays throttled
 * @throws the SDK's error
 */
export async function readRows(
  store: OutboxStore,
  keys: readonly RowKey[],
  clock: Clock = systemClock,
): Promise<ReadonlyMap<string, StoredRow>> {
  const { stored, unread } = await readWithRetries(keys, {
    store,
    clock,
    random: Math.random,
    maxTries: MAX_TRIES,
  })
  if (unread.size > 0)
    throw new CliError(
      `Could not read ${unread.size} rows, because DynamoDB is throttling requests. Try again later`,
    )
  return stored
}

/** Reads one row consistently, including its detail and TTL. Undefined if the row is gone. @throws the SDK's error */
export async function readItem(
  { documents }: AwsClients,
  { tableName, keys, ttlAttribute }: OutboxResources,
  key: RowKey,
): Promise<StoredRow | undefined> {
  // Read only the outbox's attributes, never the user's.
  const attributes = [...Object.values(ATTRIBUTE), ttlAttribute]
  const { Item } = await documents.send(
    new GetCommand({
      TableName: tableName,
      Key: keyAttributes(key, keys),
      ConsistentRead: true,
      ...projection(attributes),
    }),
  )
  return Item
}

const CONCURRENT_PARTITIONS = 8
/** The most 1 MB pages to read per partition. A page holds about 5,000 rows. */
const MAX_PAGES = 20
/** IDs per query. */
const MAX_IDS = 50

interface FoundEntries {
  /** Row keys by event ID. */
  readonly keys: ReadonlyMap<string, RowKey>
  /** False if a partition has more rows than were searched. */
  readonly isComplete: boolean
}

/**
 * Finds rows by event ID alone, by querying each index partition of the given owners.
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_Query.html
 *
 * @throws the SDK's error
 */
export async function findEntries(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  owners: readonly Owner[],
): Promise<FoundEntries> {
  const region = await clients.region()
  const keys = new Map<string, RowKey>()
  let isComplete = true
  for (const ids of chunk([...new Set(eventIds)], MAX_IDS)) {
    const partitions = owners.flatMap((owner) => SHARD_NAMES.map((name) => shardKey(owner, region, name)))
    await mapConcurrently(
      partitions,
      async (shard) => {
        if (ids.every((id) => keys.has(id))) return
        isComplete = (await findInPartition(clients, outbox, shard, ids, keys)) && isComplete
      },
      { concurrency: CONCURRENT_PARTITIONS },
    )
  }
  return { keys, isComplete }
}

/** Adds the rows that it finds to `keys`. Returns whether it searched the whole partition. */
async function findInPartition(
  { documents }: AwsClients,
  outbox: OutboxResources,
  shard: string,
  ids: readonly string[],
  keys: Map<string, RowKey>,
): Promise<boolean> {
  const { partitionKey, sortKey } = outbox.keys
  const names = ids.map((_, place) => `:id${place}`)
  const pages = paginate(
    'LastEvaluatedKey',
    (after?: IndexCursor) =>
      documents.send(
        new QueryCommand({
          TableName: outbox.tableName,
          IndexName: OWNER_INDEX,
          KeyConditionExpression: '#shard = :shard',
          FilterExpression:
            sortKey === undefined
              ? // The id is the end of the partition key.
                names.map((name) => `contains(#id, ${name})`).join(' OR ')
              : `#id IN (${names.join(', ')})`,
          ExpressionAttributeNames: { '#shard': ATTRIBUTE.shard, '#id': sortKey ?? partitionKey },
          ExpressionAttributeValues: {
            ':shard': shard,
            ...Object.fromEntries(ids.map((id, place) => [`:id${place}`, id])),
          },
          ExclusiveStartKey: after,
        }),
      ),
    { maxPages: MAX_PAGES },
  )
  for await (const { Items = [], LastEvaluatedKey } of pages) {
    for (const item of Items) {
      const key = keyOf(item, outbox.keys)
      const eventId = rowIdentity(key)?.eventId
      if (eventId !== undefined && ids.includes(eventId)) keys.set(eventId, key)
    }
    if (LastEvaluatedKey === undefined) return true
  }
  return false
}
