import { type AttributeValue, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { asRecord } from '../../local/cloud/core/json.js'
import type { AwsClients } from '../commands/shared/aws/clients.js'
import { ActionRefused, type CurrentItem } from './console-state.js'
import { cutShort } from './cut-short.js'
import type { Journeys } from './watch/journeys.js'

const MAX_ATTRIBUTES = 40
const MAX_CHARACTERS = 500

/** Names one of the items that a consumer wrote for an event. The page cannot ask for any other item. */
export interface WriteReference {
  readonly eventId: string
  readonly consumer: string
  readonly place: number
}

/** @throws ActionRefused, the SDK's error */
export async function readCurrentItem(
  { dynamodb }: Pick<AwsClients, 'dynamodb'>,
  journeys: Journeys,
  { eventId, consumer, place }: WriteReference,
): Promise<CurrentItem> {
  const written = journeys.find(eventId)?.handlings.get(consumer)?.writes[place]
  if (written === undefined) throw new ActionRefused('The console does not remember this write')
  const key = Object.entries(written.keyAttributes).map(
    ([name, value]) => [name, decodeKeyValue(value)] as const,
  )
  const { Item } = await dynamodb.send(
    new GetItemCommand({ TableName: written.tableName, Key: Object.fromEntries(key), ConsistentRead: true }),
  )
  const all = Item === undefined ? [] : [...new Map([...key, ...sortByName(Item)])]
  const attributes = all
    .slice(0, MAX_ATTRIBUTES)
    .map(
      ([name, value]) =>
        [cutShort(name, MAX_CHARACTERS), cutShort(formatValue(value), MAX_CHARACTERS)] as const,
    )
  return { attributes, omitted: all.length - attributes.length }
}

/** A recorded call has a binary value as base64, but the SDK takes bytes. */
function decodeKeyValue(value: unknown): AttributeValue {
  const { S, N, B } = asRecord(value)
  if (typeof B === 'string') return { B: Buffer.from(B, 'base64') }
  return N === undefined ? { S: String(S) } : { N: String(N) }
}

/** DynamoDB returns attributes in any order, so they would move with each read. */
function sortByName(values: Record<string, AttributeValue>): [string, AttributeValue][] {
  return Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1))
}

/** Like JSON, so that `"5"` and `5` differ. `JSON.stringify` would round long numbers and show sets as empty. */
function formatValue({ S, N, B, BOOL, L, M, SS, NS, BS }: AttributeValue): string {
  if (B !== undefined) return `Binary(${Buffer.from(B).toString('base64')})`
  if (L !== undefined) return `[${L.map(formatValue).join(', ')}]`
  if (M !== undefined) {
    const members = sortByName(M).map(([name, value]) => `${JSON.stringify(name)}: ${formatValue(value)}`)
    return `{${members.join(', ')}}`
  }
  const set = NS ?? SS?.map((text) => JSON.stringify(text)) ?? BS?.map((bytes) => formatValue({ B: bytes }))
  return set === undefined ? (N ?? JSON.stringify(S ?? BOOL ?? null)) : `Set(${set.join(', ')})`
}
