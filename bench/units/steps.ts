import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import type { SQSRecord } from 'aws-lambda'
import { Outbox } from 'serverless-outbox'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import { chunk } from '../../lib/util/collections.js'
import { streamRecord } from '../../test/support/delivery/rows.js'
import type { BenchRun } from '../shared/benchmark.js'
import { clientConfig, functionVariables, SOURCE, TABLE_NAME } from '../shared/environment.js'
import type { Consumption } from '../shared/meter.js'
import { consumedBetween } from '../shared/meter.js'
import { BATCH_MESSAGES, orderBatch } from '../shared/order-batch.js'
import type { Row, RowState } from '../shared/rows.js'
import { fillTable, sampleEvent } from '../shared/rows.js'
import { withTable } from '../shared/services.js'

/** The AWS calls and capacity that one event consumes at each step that it may go through. */
export interface EventConsumption {
  /** What the event adds to the transaction that writes your data. */
  readonly write: Consumption
  readonly relay: Consumption
  /** The relay step when there is an archive. */
  readonly relayToArchive: Consumption
  /** Delivery by the sweeper instead of the relay. */
  readonly sweep: Consumption
  /** Archiving the row when its retention ends, if there is an archive. */
  readonly archive: Consumption
  /** Redriving a dead letter. The sweep that then delivers it is not included. */
  readonly redrive: Consumption
  /** What a consumer's transactional inbox adds to the handler's own write. */
  readonly inbox: Consumption
  /** The same for a consumer with `order`, which also keeps each aggregate's position. */
  readonly inboxWithOrder: Consumption
  /** A whole sweep that finds nothing. */
  readonly emptySweep: Consumption
}

const ROWS = 1_000
const TINY_ROWS = 10
const BATCH_SIZE = 100
/** How many messages the redrive function receives per invocation. */
const REDRIVE_BATCH_SIZE = 10

/** Runs each step with the bundled functions on a real engine, and records the capacity that the engine reports. */
export async function measureSteps(run: BenchRun): Promise<EventConsumption> {
  run.log('Counting calls and capacity units …')
  const batches = (rows: readonly Row[]) =>
    chunk(rows, BATCH_SIZE).map((batch) => ({
      Records: batch.map((row, index) => streamRecord(row, String(index).padStart(21, '1'))),
    }))
  const entry = 'lambdas/relay.ts'
  const relay = await measureStep(run, { entry, state: 'fresh' }, batches)
  const relayToArchive = await measureStep(run, { entry, state: 'fresh', hasArchive: true }, batches)
  const redrive = await measureStep(run, { entry: 'lambdas/redrive.ts', state: 'dead' }, (rows) =>
    chunk(rows, REDRIVE_BATCH_SIZE).map((batch) => ({ Records: batch.map(redriveMessage) })),
  )
  return {
    write: await measureWrite(run.isTiny ? TINY_ROWS : TRANSACTIONS),
    relay,
    relayToArchive,
    sweep: await measureStep(run, { entry: 'lambdas/sweeper.ts', state: 'handedOver' }, () => [{}]),
    archive: await measureStep(
      run,
      { entry: 'lambdas/sweeper.ts', state: 'published', hasArchive: true },
      () => [{}],
    ),
    redrive,
    inbox: await measureInbox(run, 'bench/handlers/consumer.ts'),
    inboxWithOrder: await measureInbox(run, 'bench/handlers/consumer-with-order.ts'),
    emptySweep: await measureStep(run, { entry: 'lambdas/sweeper.ts', state: 'fresh', rows: 0 }, () => [{}]),
  }
}

interface Step {
  readonly entry: string
  /** The state of the rows when the step begins. */
  readonly state: RowState
  readonly hasArchive?: boolean
  /** @default - depends on the size of the run */
  readonly rows?: number
}

/** Returns the step's consumption per row, or its total if there are no rows. */
async function measureStep(
  { bundler, isTiny }: BenchRun,
  { entry, state, hasArchive = false, rows = isTiny ? TINY_ROWS : ROWS }: Step,
  payloads: (rows: readonly Row[]) => readonly unknown[],
): Promise<Consumption> {
  return withTable({ isMetered: true }, async (services) => {
    const invocations = payloads(await fillTable(services.endpoint, { state, rows }))
    const variables = functionVariables(services.endpoint, { hasArchive })
    const fn = await bundler.start({ entry, variables })
    try {
      await fn.load(invocations)
      const before = services.consumption()
      await fn.run(invocations.length)
      return consumedBetween(before, services.consumption(), Math.max(1, rows))
    } finally {
      await fn.stop()
    }
  })
}

const TRANSACTIONS = 100

/** Measures what an event adds to a transaction, by comparing transactions with and without one. */
function measureWrite(transactions: number): Promise<Consumption> {
  return withTable({ isMetered: true }, async ({ endpoint, consumption }) => {
    const client = new DynamoDBClient(clientConfig(endpoint))
    const outbox = new Outbox({
      tableName: TABLE_NAME,
      source: SOURCE,
      client: DynamoDBDocumentClient.from(client),
    })
    const change = (id: string) => ({ Item: { pk: `ORDER#${id}`, sk: 'ORDER', text: 'x'.repeat(100) } })
    const start = consumption()
    for (let index = 0; index < transactions; index += 1)
      await outbox.transact((tx) => tx.put(change(`${index}-alone`)))
    const alone = consumption()
    for (let index = 0; index < transactions; index += 1)
      await outbox.transact((tx) => {
        tx.put(change(`${index}-with`))
        tx.publish(sampleEvent(index, `${index}`))
      })
    const withEvent = consumption()
    client.destroy()
    const without = consumedBetween(start, alone, transactions)
    const both = consumedBetween(alone, withEvent, transactions)
    // The event adds no call, because it is written in the same transaction as the data.
    return {
      calls: {},
      readUnits: both.readUnits - without.readUnits,
      writeUnits: both.writeUnits - without.writeUnits,
    }
  })
}

/** The handler puts one small item, and a transaction doubles its cost. */
const HANDLER_WRITE_UNITS = 2

function measureInbox({ bundler }: BenchRun, entry: string): Promise<Consumption> {
  return withTable({ isMetered: true }, async ({ endpoint, consumption }) => {
    const fn = await bundler.start({ entry, variables: functionVariables(endpoint) })
    try {
      const before = consumption()
      await fn.invoke(orderBatch())
      const { calls, readUnits, writeUnits } = consumedBetween(before, consumption(), BATCH_MESSAGES)
      // The handler's write needs the transaction anyway.
      const { TransactWriteItems: _, ...ownCalls } = calls
      return { calls: ownCalls, readUnits, writeUnits: writeUnits - HANDLER_WRITE_UNITS }
    } finally {
      await fn.stop()
    }
  })
}

/** The SQS message that requests a redrive of a dead row. */
function redriveMessage(row: Row): SQSRecord {
  const body = {
    row: { partitionKey: row['pk'], sortKey: row['sk'] },
    diedAt: row[ATTRIBUTE.diedAt],
    requestedBy: 'bench',
  }
  return {
    messageId: String(row['sk']),
    receiptHandle: 'bench',
    body: JSON.stringify(body),
    attributes: {
      ApproximateReceiveCount: '1',
      SentTimestamp: '0',
      SenderId: 'bench',
      ApproximateFirstReceiveTimestamp: '0',
    },
    messageAttributes: {},
    md5OfBody: '',
    eventSource: 'aws:sqs',
    eventSourceARN: 'arn:aws:sqs:eu-west-1:111122223333:redrive',
    awsRegion: 'eu-west-1',
  }
}
