import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import { uuidv7 } from 'uuidv7'
import { storeDocumentClient } from '../../lib/aws/clients.js'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import { newFence, shardOf } from '../../lib/store/row.js'
import { clientConfig, TABLE_NAME } from '../shared/environment.js'
import { newRows, ROW_STATES, sampleEvent } from '../shared/rows.js'
import { FAILING } from '../shared/stubs.js'
import type { memoryTable } from './memory-table.js'

export interface BacklogKind {
  /** `fresh` rows are those that the relay left behind in an outage. `published` rows wait for the archive. */
  readonly state: 'fresh' | 'published'
  /** EventBridge always fails one in this many events. @default - none fails */
  readonly failsEvery?: number
}

/** Longer than the sweeper's grace period, and than the archive's longest wait. Milliseconds. */
const AGE = 3 * 3_600_000

/**
 * Adds due rows to the table, each of its own aggregate. They are copies of one real row with new IDs and data, because
 * the write path would take longer than the measurement.
 *
 * @returns how many of the events will not fail
 */
export async function addBacklog(
  table: ReturnType<typeof memoryTable>,
  { state, failsEvery = Number.POSITIVE_INFINITY }: BacklogKind,
  rows: number,
): Promise<number> {
  const unusedClient = storeDocumentClient(new DynamoDBClient(clientConfig('http://127.0.0.1:1')))
  const [fresh = {}] = await newRows([sampleEvent(0, '<aggregate>', '<text>')], unusedClient)
  const row = ROW_STATES[state](fresh)
  const Item = marshall({
    ...row,
    [ATTRIBUTE.shard]: String(row[ATTRIBUTE.shard]).replace(/\d+$/, '<shard>'),
    [ATTRIBUTE.due]: '<due>',
  })
  const request = JSON.stringify({ RequestItems: { [TABLE_NAME]: [{ PutRequest: { Item } }] } })
  const firstDue = Date.now() - AGE
  for (let number = 1; number <= rows; number += 1) {
    const id = uuidv7()
    const copy = request
      .replaceAll(String(row['sk']), id)
      .replaceAll('<aggregate>', id)
      .replace('<shard>', shardOf('Sample', id))
      .replace('<due>', newFence(firstDue + number))
      // About 200 bytes of data. It is random, so that compressing it takes a realistic time.
      .replace('<text>', number % failsEvery === 0 ? FAILING : randomBytes(95).toString('hex'))
    table('BatchWriteItem', Buffer.from(copy))
    // Let the stubs close idle connections now. Otherwise they would do it just as the next sweep reuses them.
    if (number % 100 === 0) await setImmediate()
  }
  return rows - Math.floor(rows / failsEvery)
}
