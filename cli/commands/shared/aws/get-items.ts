import { BatchGetCommand, GetCommand, type GetCommandInput } from '@aws-sdk/lib-dynamodb'
import type { KeyNames } from '../../../../lib/environment.js'
import { BATCH_GET_MAX_KEYS } from '../../../../lib/limits.js'
import { backoff } from '../../../../lib/util/backoff.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { chunk, mapConcurrently } from '../../../../lib/util/collections.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'
import type { AwsClients } from './clients.js'

type Item = Record<string, unknown>
type Documents = AwsClients['documents']

const BASE_DELAY = 50
const MAX_DELAY = 2_000
const CONCURRENT_READS = 10

export interface Consistency {
  /** An eventually consistent read costs half, but can miss the latest writes. @default true */
  readonly isConsistent?: boolean
}

/**
 * Reads items in batches. Returns the item of each key, in the keys' order.
 *
 * @param attributes what to read besides the keys. @default - everything
 * @throws the SDK's error
 */
export async function getItems(
  { documents }: Pick<AwsClients, 'documents'>,
  table: { readonly tableName: string; readonly keys: KeyNames },
  keys: readonly Item[],
  attributes?: readonly string[],
  { isConsistent = true }: Consistency = {},
): Promise<(Item | undefined)[]> {
  const { partitionKey, sortKey = partitionKey } = table.keys
  const idOf = (item: Item): string => JSON.stringify([item[partitionKey], item[sortKey]])
  const request = {
    ConsistentRead: isConsistent,
    ...(attributes && projection([partitionKey, sortKey, ...attributes])),
  }
  const ids = keys.map(idOf)
  // DynamoDB rejects a batch that has a key twice.
  const distinct = [...new Map(keys.map((key, at) => [ids[at], key])).values()]
  const found = new Map<string, Item>()
  for (const part of chunk(distinct, BATCH_GET_MAX_KEYS)) {
    // A role that was written by hand may only have GetItem.
    const items =
      (await ignoreDenials(() => getBatch(documents, table.tableName, request, part)).catch(goOnIfDenied)) ??
      (await getEach(documents, table.tableName, request, part))
    for (const item of items) found.set(idOf(item), item)
  }
  return ids.map((id) => found.get(id))
}

export function projection(
  attributes: readonly string[],
): Pick<GetCommandInput, 'ProjectionExpression' | 'ExpressionAttributeNames'> {
  const names = Object.fromEntries([...new Set(attributes)].map((name, place) => [`#a${place}`, name]))
  return { ProjectionExpression: Object.keys(names).join(', '), ExpressionAttributeNames: names }
}

async function getBatch(
  documents: Documents,
  tableName: string,
  request: object,
  keys: Item[],
): Promise<Item[]> {
  const items: Item[] = []
  // DynamoDB reads at least one key or throws, so this ends.
  for (let tries = 0, Keys = keys; Keys.length > 0; tries += 1) {
    if (tries > 0)
      await systemClock.sleep(backoff({ tries, base: BASE_DELAY, cap: MAX_DELAY, random: Math.random }))
    const { Responses, UnprocessedKeys } = await documents.send(
      new BatchGetCommand({ RequestItems: { [tableName]: { ...request, Keys } } }),
    )
    items.push(...(Responses?.[tableName] ?? []))
    Keys = UnprocessedKeys?.[tableName]?.Keys ?? []
  }
  return items
}

async function getEach(
  documents: Documents,
  TableName: string,
  request: object,
  keys: Item[],
): Promise<Item[]> {
  const answers = await mapConcurrently(
    keys,
    (Key) => documents.send(new GetCommand({ TableName, Key, ...request })),
    { concurrency: CONCURRENT_READS },
  )
  return answers.flatMap(({ Item }) => Item ?? [])
}
