// A table of any size that stores nothing. An event's number decides its keys, and the keys decide its row.

import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import type { AttributeValue, BatchGetItemInput, QueryInput } from '@aws-sdk/client-dynamodb'
import { INBOX_ATTRIBUTE } from '../../lib/consumer/inbox/inbox-store.js'
import { DEFAULT_KEYS } from '../../lib/environment.js'
import { READ_UNIT_BYTES } from '../../lib/limits.js'
import { UNPUBLISHED_OWNERS } from '../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, OWNER_INDEX, PARTITION_PREFIX, REPLAY_PREFIX } from '../../lib/store/layout.js'
import { fenceTime, newFence, newRow, SHARD_COUNT, shardKey } from '../../lib/store/row.js'
import type { LocalCloud } from '../../local/cloud/index.js'
import { SOURCE } from '../shared/environment.js'
import { sampleEvent } from '../shared/rows.js'

export const LATENCY = 20
const RETENTION = 7 * 86_400_000

type Item = Record<string, AttributeValue>

interface Page {
  readonly Items: readonly Item[]
  readonly LastEvaluatedKey?: Item
}

interface GeneratedTable {
  readonly events: number
  /** Of the first event. Milliseconds since the epoch. */
  readonly publishedAt: number
  /** The events are spread evenly over this time. @default 0 */
  readonly spanMs?: number
  /** It answers every other call. */
  readonly cloud: Pick<LocalCloud, 'endpoint' | 'region' | 'clientConfig'>
}

interface Served {
  /** They lead a process's SDK to this table. */
  readonly variables: Readonly<Record<string, string>>
  readonly counts: { calls: number; rows: number; records: number; readUnits: number }
  readonly stop: () => void
}

/** Starts an endpoint whose index has these events, and whose inbox has a record of each. */
export async function serveTable(table: GeneratedTable): Promise<Served> {
  const counts = { calls: 0, rows: 0, records: 0, readUnits: 0 }
  const rowOf = rowMaker(table)
  const record = { [INBOX_ATTRIBUTE.handledAt]: { S: new Date(table.publishedAt).toISOString() } }
  const itemOf = (key: Item): Item => {
    const isRow = key['pk']?.S?.startsWith(PARTITION_PREFIX)
    counts[isRow ? 'rows' : 'records'] += 1
    return isRow ? rowOf(key) : { ...key, ...record }
  }
  const generated = (target: string, body: Buffer): object | undefined => {
    if (/\.(Query|Scan)$/.test(target) && body.includes(OWNER_INDEX)) {
      const page = (target.endsWith('.Scan') ? scanPage : indexPage)(table, JSON.parse(body.toString()))
      counts.readUnits += countReadUnits(page.Items, false)
      return page
    }
    // No checkpoint is stored, so each hourly run reads all events.
    if (target.endsWith('.PutItem')) return {}
    if (!target.endsWith('.BatchGetItem') || body.includes(REPLAY_PREFIX)) return undefined
    const { RequestItems = {} }: BatchGetItemInput = JSON.parse(body.toString())
    const items = Object.entries(RequestItems).map(([name, { Keys = [], ConsistentRead = false }]) => {
      const found = Keys.map(itemOf)
      for (const item of found) counts.readUnits += countReadUnits([item], ConsistentRead)
      return [name, found]
    })
    return { Responses: Object.fromEntries(items) }
  }
  const respond = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    counts.calls += 1
    const { url, method, headers } = incoming
    const [body] = await Promise.all([buffer(incoming), setTimeout(LATENCY)])
    const answer = generated(String(headers['x-amz-target']), body)
    if (answer !== undefined) return void response.end(JSON.stringify(answer))
    const [forwarded] = await once(
      request(table.cloud.endpoint, { path: url, method, headers }).end(body),
      'response',
    )
    forwarded.pipe(response.writeHead(forwarded.statusCode, forwarded.headers))
  }
  const server = createServer((incoming, response) => {
    respond(incoming, response).catch((error: unknown) => {
      console.error(error)
      response.destroy()
    })
  })
  // Let clients close idle connections. If the server closes one just as a client reuses it, the client gets an error.
  server.keepAliveTimeout = 0
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { accessKeyId, secretAccessKey } = table.cloud.clientConfig.credentials
  return {
    variables: {
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      AWS_REGION: table.cloud.region,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    },
    counts,
    stop: () => server.close().closeAllConnections(),
  }
}

/**
 * DynamoDB rounds up each page of a query or scan, and each item of a batch. All values here are ASCII strings.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/read-write-operations.html
 */
function countReadUnits(items: readonly Item[], isConsistent: boolean): number {
  let bytes = 0
  for (const item of items) for (const name in item) bytes += name.length + (item[name]?.S?.length ?? 0)
  return Math.max(1, Math.ceil(bytes / READ_UNIT_BYTES)) * (isConsistent ? 1 : 0.5)
}

/** A scan only has to show how large the index is, so one shard stands for all. */
function scanPage(table: GeneratedTable, input: QueryInput): Page {
  const ExpressionAttributeValues = { ':shard': { S: shardKey(OWNER.archive, table.cloud.region, '00') } }
  return indexPage({ ...table, events: table.events * SHARD_COUNT }, { ...input, ExpressionAttributeValues })
}

/** The events take turns in the shards, and each has an aggregate of its own. */
function indexPage(
  table: GeneratedTable,
  { ExpressionAttributeValues: values = {}, ExclusiveStartKey: after, Limit = 0 }: QueryInput,
): Page {
  const shard = values[':shard']?.S ?? ''
  if (UNPUBLISHED_OWNERS.some((owner) => shard.startsWith(owner))) return { Items: [] }
  const [from, before] = [values[':from']?.S, values[':before']?.S]
  const start = from === undefined ? 0 : countDueBefore(table, fenceTime(from))
  const end = before === undefined ? table.events : countDueBefore(table, fenceTime(before))
  const offset = Number(shard.slice(-2))
  const first = after
    ? numberOf(after) + SHARD_COUNT
    : offset + Math.ceil((start - offset) / SHARD_COUNT) * SHARD_COUNT
  const Items: Item[] = []
  for (let number = first; number < end && Items.length < Limit; number += SHARD_COUNT)
    Items.push({
      pk: { S: `${PARTITION_PREFIX}Sample#${number}` },
      sk: { S: `0192f0c4-7c1e-7a3b-8000-${String(number).padStart(12, '0')}` },
      [ATTRIBUTE.shard]: { S: shard },
      [ATTRIBUTE.due]: { S: newFence(publicationOf(table, number) + RETENTION) },
    })
  return { Items, LastEvaluatedKey: Items.length === Limit ? Items.at(-1) : undefined }
}

function numberOf(key: Item): number {
  return Number(key['sk']?.S?.slice(-12))
}

function publicationOf({ events, publishedAt, spanMs = 0 }: GeneratedTable, number: number): number {
  return publishedAt + Math.floor((number * spanMs) / events)
}

function countDueBefore({ events, publishedAt, spanMs = 0 }: GeneratedTable, time: number): number {
  const elapsed = time - RETENTION - publishedAt
  return elapsed <= 0 ? 0 : Math.min(events, Math.ceil((elapsed * events) / spanMs))
}

/** Copies one row of the real write path, with each key's IDs. */
function rowMaker(table: GeneratedTable): (key: Item) => Item {
  const { publishedAt } = table
  const { region } = table.cloud
  const event = sampleEvent(0, 'AGGREGATE')
  const origin = {
    keys: DEFAULT_KEYS,
    source: SOURCE,
    region,
    now: publishedAt,
    correlationId: event.eventId,
  }
  const row: Record<string, string> = {
    ...newRow(event, { eventIndex: 0, eventCount: 1 }, origin),
    [ATTRIBUTE.status]: 'PUBLISHED',
    [ATTRIBUTE.shard]: shardKey(OWNER.archive, region, '00'),
  }
  const item = Object.fromEntries(Object.entries(row).map(([name, S]) => [name, { S }]))
  return (key) => {
    const detail = String(row[ATTRIBUTE.detail])
      .replace(event.eventId, String(key['sk']?.S))
      .replace(event.aggregateId, String(key['pk']?.S?.split('#')[2]))
    const time = new Date(publicationOf(table, numberOf(key))).toISOString()
    return { ...item, ...key, [ATTRIBUTE.detail]: { S: detail }, [ATTRIBUTE.publishedAt]: { S: time } }
  }
}
