import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { BatchWriteCommand } from '@aws-sdk/lib-dynamodb'
import { storeDocumentClient } from '../../lib/aws/clients.js'
import { chunk } from '../../lib/util/collections.js'
import { localClient } from '../services/local-client.js'
import { FAILING } from '../services/put-events-answer.js'
import { measured } from './measured.js'
import { TABLE_NAME } from './names.js'
import { newRows, type Row } from './new-rows.js'
import { ROW_STATES, type RowState } from './row-states.js'

/** The most rows that one BatchWriteItem call accepts. */
const MAX_WRITES = 25
const EVENTS_PER_AGGREGATE = 20

interface Filling {
  readonly state: RowState
  readonly rows: number
  /** How many of the rows have an event that EventBridge always fails. They are spread evenly. @default 0 */
  readonly failing?: number
}

/** Builds rows with the real write path, puts them into the table in the given state, and returns them. */
export async function fillTable(
  endpoint: string,
  { state, rows, failing = 0 }: Filling,
): Promise<readonly Row[]> {
  const client = new DynamoDBClient(localClient(endpoint))
  const documents = storeDocumentClient(client)
  const numbers = Array.from({ length: rows }, (_, index) => index)
  const isFailing = (index: number): boolean =>
    Math.floor((index * failing) / rows) !== Math.floor(((index + 1) * failing) / rows)
  const written: Row[] = []
  for (const some of chunk(numbers, MAX_WRITES)) {
    const events = some.map((index) =>
      measured(index, `${Math.floor(index / EVENTS_PER_AGGREGATE)}`, isFailing(index) ? FAILING : undefined),
    )
    const items = (await newRows(events, documents)).map(ROW_STATES[state])
    written.push(...items)
    const requests = items.map((Item) => ({ PutRequest: { Item } }))
    await documents.send(new BatchWriteCommand({ RequestItems: { [TABLE_NAME]: requests } }))
  }
  client.destroy()
  return written
}
