import { type AttributeValue, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBStreamEvent } from 'aws-lambda'
import { storeDocumentClient } from '../../lib/aws/clients.js'
import { streamRecord } from '../../test/support/delivery/rows.js'
import { localClient } from '../services/local-client.js'
import { measured } from './measured.js'
import { newRows } from './new-rows.js'

/** How many events each aggregate has in a batch. The pattern repeats, and most aggregates have one. */
const EVENTS_OF_AGGREGATES = [1, 1, 2, 1, 3]

export interface StreamBatch {
  readonly event: DynamoDBStreamEvent
  /** The table rows that the records refer to. */
  readonly rows: readonly Readonly<Record<string, AttributeValue>>[]
}

/** Builds a stream batch of new rows, as Lambda would deliver it. `number` keeps different batches distinct. */
export async function streamBatch(number: number, size: number): Promise<StreamBatch> {
  const client = new DynamoDBClient(localClient('http://127.0.0.1:1'))
  const aggregates = aggregatesOf(size)
  const events = aggregates.map((aggregate, index) =>
    measured(number * size + index, `${number}-${aggregate}`),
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
function aggregatesOf(size: number): number[] {
  const aggregates: number[] = []
  for (let aggregate = 0; aggregates.length < size; aggregate += 1) {
    const events = EVENTS_OF_AGGREGATES[aggregate % EVENTS_OF_AGGREGATES.length] ?? 1
    for (let event = 0; event < events; event += 1) aggregates.push(aggregate)
  }
  return aggregates.slice(0, size)
}
