import { type AttributeValue, CreateTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { BatchWriteCommand } from '@aws-sdk/lib-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBStreamEvent } from 'aws-lambda'
import { defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { z } from 'zod'
import { storeDocumentClient } from '../../lib/aws/clients.js'
import { ATTRIBUTE, type Owner } from '../../lib/store/layout.js'
import { newFence } from '../../lib/store/row.js'
import { chunk } from '../../lib/util/collections.js'
import { streamRecord } from '../../test/support/delivery/rows.js'
import { tableInput } from '../../test/support/table-input.js'
import { clientConfig, SOURCE, TABLE_NAME } from './environment.js'

const definition = defineEvent('Measured', {
  version: 1,
  aggregateType: 'Sample',
  schema: z.object({ text: z.string() }),
})

const DATA_BYTES = 200

/**
 * Creates the benchmark's small event. It has 200 bytes of data, a correlation ID and a traceparent. Its row is smaller
 * than 1 KB.
 *
 * @param index the event's number, which becomes part of its correlation ID
 */
export function sampleEvent(
  index: number,
  aggregateId: string,
  text?: string,
): ReturnType<typeof definition.create> {
  return definition.create({
    aggregateId,
    correlationId: `0192f0c4-7c1e-7a3b-9d7e-${String(index).padStart(12, '0')}`,
    traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
    data: { text: text ?? 'x'.repeat(DATA_BYTES - '{"text":""}'.length) },
  })
}

export type Row = Readonly<Record<string, unknown>>

/** Builds rows with the real write path, without saving them. */
export async function newRows(
  events: readonly OutboxEvent[],
  client: DynamoDBDocumentClient,
): Promise<Row[]> {
  const outbox = new Outbox({ tableName: TABLE_NAME, source: SOURCE, client })
  const items = await outbox
    .batch()
    .add(...events)
    .items()
  return items.map(({ Put: { Item = {} } }) => Item)
}

/** How many events each aggregate has in a batch. The pattern repeats, and most aggregates have one. */
const EVENTS_PER_AGGREGATE_IN_BATCH = [1, 1, 2, 1, 3]

export interface StreamBatch {
  readonly event: DynamoDBStreamEvent
  /** The table rows that the records refer to. */
  readonly rows: readonly Readonly<Record<string, AttributeValue>>[]
}

/** Builds a stream batch of new rows, as Lambda would deliver it. `number` keeps different batches distinct. */
export async function streamBatch(number: number, size: number): Promise<StreamBatch> {
  const client = new DynamoDBClient(clientConfig('http://127.0.0.1:1'))
  const aggregates = assignAggregates(size)
  const events = aggregates.map((aggregate, index) =>
    sampleEvent(number * size + index, `${number}-${aggregate}`),
  )
  const rows = await newRows(events, storeDocumentClient(client))
  client.destroy()
  return {
    event: {
      Records: rows.map((row, index) => streamRecord(row, String(number * size + index).padStart(21, '1'))),
    },
    rows: rows.map((row) => marshall(row)),
  }
}

/** The aggregate of each event. */
function assignAggregates(size: number): number[] {
  const aggregates: number[] = []
  for (let aggregate = 0; aggregates.length < size; aggregate += 1) {
    const events = EVENTS_PER_AGGREGATE_IN_BATCH[aggregate % EVENTS_PER_AGGREGATE_IN_BATCH.length] ?? 1
    for (let event = 0; event < events; event += 1) aggregates.push(aggregate)
  }
  return aggregates.slice(0, size)
}

/** The state of the rows when a measurement begins. */
export type RowState = 'fresh' | 'handedOver' | 'published' | 'dead'

const MINUTE = 60_000

/** Converts a new row to each state. Due times are in the past, so the row's owner acts on it right away. */
export const ROW_STATES: Readonly<Record<RowState, (row: Row) => Row>> = {
  fresh: (row) => row,
  handedOver: (row) => withOwner(row, 'R', Date.now() - MINUTE),
  published: (row) => ({
    ...withOwner(row, 'A', Date.now() - 120 * MINUTE),
    [ATTRIBUTE.status]: 'PUBLISHED',
    [ATTRIBUTE.publishedAt]: new Date().toISOString(),
  }),
  dead: (row) => {
    const diedAt = newFence(Date.now() - MINUTE)
    return {
      ...withOwner(row, 'D', Date.now() - MINUTE),
      [ATTRIBUTE.status]: 'DEAD',
      [ATTRIBUTE.due]: diedAt,
      [ATTRIBUTE.diedAt]: diedAt,
      [ATTRIBUTE.deaths]: 1,
      [ATTRIBUTE.attempts]: 1,
      [ATTRIBUTE.failedAt]: new Date().toISOString(),
      [ATTRIBUTE.error]: 'MalformedDetail: Detail is malformed.',
    }
  },
}

function withOwner(row: Row, owner: Owner, due: number): Row {
  return {
    ...row,
    [ATTRIBUTE.shard]: `${owner}${String(row[ATTRIBUTE.shard]).slice(1)}`,
    [ATTRIBUTE.due]: newFence(due),
  }
}

/** Creates the table as the construct does, with a stream of new images. Returns the stream's ARN. */
export async function createTable(client: DynamoDBClient, tableName: string): Promise<string> {
  const { TableDescription } = await client.send(
    new CreateTableCommand({
      ...tableInput(tableName, { keys: { partitionKey: 'pk', sortKey: 'sk' } }),
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_IMAGE' },
    }),
  )
  return TableDescription?.LatestStreamArn ?? ''
}

/** The most rows that one BatchWriteItem call accepts. */
const MAX_WRITES = 25
const EVENTS_PER_AGGREGATE = 20

interface FillOptions {
  readonly state: RowState
  readonly rows: number
}

/** Builds rows with the real write path, puts them into the table in the given state, and returns them. */
export async function fillTable(endpoint: string, { state, rows }: FillOptions): Promise<readonly Row[]> {
  const client = new DynamoDBClient(clientConfig(endpoint))
  const documents = storeDocumentClient(client)
  const numbers = Array.from({ length: rows }, (_, index) => index)
  const written: Row[] = []
  for (const some of chunk(numbers, MAX_WRITES)) {
    const events = some.map((index) => sampleEvent(index, `${Math.floor(index / EVENTS_PER_AGGREGATE)}`))
    const items = (await newRows(events, documents)).map(ROW_STATES[state])
    written.push(...items)
    const requests = items.map((Item) => ({ PutRequest: { Item } }))
    await documents.send(new BatchWriteCommand({ RequestItems: { [TABLE_NAME]: requests } }))
  }
  client.destroy()
  return written
}
