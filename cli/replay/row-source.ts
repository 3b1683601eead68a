import { type DynamoDBDocumentClient, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../lib/aws/paginate.js'
import type { KeyNames } from '../../lib/environment.js'
import { wellFormedTraceHeader } from '../../lib/event/trace.js'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import type { StoredRow } from '../../lib/store/outbox-store.js'
import type { IndexCursor } from '../../lib/store/owner-index.js'
import { keyAttributes, keyOf, type RowKey, rowIdentity, rowKey } from '../../lib/store/row.js'
import { isPlainObject, parseJson } from '../../lib/util/json.js'
import { ReplayError } from './replay-plan.js'
import type { ReplaySource, SourceItem } from './source.js'

export interface RowSourceOptions {
  readonly client: DynamoDBDocumentClient
  readonly tableName: string
  readonly keys: KeyNames
  readonly aggregate: { readonly aggregateType: string; readonly aggregateId: string }
}

/** What `rowItem` needs of a row. */
export const EVENT_ATTRIBUTES: readonly string[] = [
  ATTRIBUTE.source,
  ATTRIBUTE.type,
  ATTRIBUTE.detail,
  ATTRIBUTE.time,
  ATTRIBUTE.trace,
  ATTRIBUTE.status,
  ATTRIBUTE.publishedAt,
]

/**
 * Reads the rows of one aggregate that are still in the table, in order of event ID. The position is an event ID.
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_Query.html
 */
export class RowSource implements ReplaySource {
  readonly #options: RowSourceOptions
  readonly #sortKey: string

  /** @throws ReplayError when the table has no sort key */
  constructor(options: RowSourceOptions) {
    const { tableName, keys } = options
    if (keys.sortKey === undefined)
      throw new ReplayError(
        `Table ${tableName} has no sort key, so its rows cannot be queried by aggregate. Use --from archive`,
      )
    this.#options = options
    this.#sortKey = keys.sortKey
  }

  async *read(after?: string): AsyncGenerator<SourceItem, void, undefined> {
    const { client, tableName, keys, aggregate } = this.#options
    const { partition } = rowKey({ ...aggregate, eventId: '' }, keys)
    const names = [keys.partitionKey, this.#sortKey, ...EVENT_ATTRIBUTES]
    const start = after === undefined ? undefined : keyAttributes({ partition, sort: after }, keys)
    const pages = paginate('LastEvaluatedKey', (from?: IndexCursor) =>
      client.send(
        new QueryCommand({
          TableName: tableName,
          ConsistentRead: true,
          KeyConditionExpression: '#0 = :partition',
          ProjectionExpression: names.map((_, index) => `#${index}`).join(', '),
          ExpressionAttributeNames: Object.fromEntries(names.map((name, index) => [`#${index}`, name])),
          ExpressionAttributeValues: { ':partition': partition },
          ExclusiveStartKey: from ?? start,
        }),
      ),
    )
    for await (const { Items = [] } of pages) {
      for (const item of Items) {
        const key = keyOf(item, keys)
        yield rowItem(key, item, key.sort ?? '')
      }
    }
  }
}

/** Converts a row to a replay item. People edit rows, so it may contain anything. */
export function rowItem(
  key: RowKey,
  row: StoredRow,
  position: string,
  parsedDetail: unknown = detailOf(row),
): SourceItem {
  const item = parseRow(key, row, position, parsedDetail)
  if (row[ATTRIBUTE.status] === 'PUBLISHED') return item
  return { kind: 'unpublished', ...(item.kind === 'event' && { event: item.event }), position }
}

function parseRow(key: RowKey, row: StoredRow, position: string, parsedDetail: unknown): SourceItem {
  const identity = rowIdentity(key)
  const source = row[ATTRIBUTE.source]
  const eventType = row[ATTRIBUTE.type]
  const detail = row[ATTRIBUTE.detail]
  const occurredAt = row[ATTRIBUTE.time]
  const invalidRow = (what: string, rule: string): SourceItem => ({
    kind: 'malformed',
    place: `the row of event ${identity?.eventId ?? key.sort ?? ''}`,
    reason: `${what} is not ${rule}`,
    position,
  })
  if (identity === undefined) return invalidRow('its key', "an outbox row's key")
  if (!isText(source)) return invalidRow(`\`${ATTRIBUTE.source}\``, 'a string')
  if (!isText(eventType)) return invalidRow(`\`${ATTRIBUTE.type}\``, 'a string')
  if (!isText(occurredAt) || Number.isNaN(Date.parse(occurredAt)))
    return invalidRow(`\`${ATTRIBUTE.time}\``, 'a time')
  if (!isText(detail) || !isPlainObject(parsedDetail))
    return invalidRow(`\`${ATTRIBUTE.detail}\``, 'a JSON object in a string')
  const traceHeader = wellFormedTraceHeader(row[ATTRIBUTE.trace])
  const publishedAt = row[ATTRIBUTE.publishedAt]
  // An object that begins with a spread is slow to build, and `verify` builds one for every row.
  const event = {
    eventId: identity.eventId,
    aggregateType: identity.aggregateType,
    aggregateId: identity.aggregateId,
    eventType,
    source,
    occurredAt,
    detail,
    ...(isText(publishedAt) && { publishedAt }),
    ...(traceHeader !== undefined && { traceHeader }),
  }
  return { kind: 'event', event, position }
}

export function detailOf({ [ATTRIBUTE.detail]: text }: StoredRow): unknown {
  return isText(text) ? parseJson(text) : undefined
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== ''
}
