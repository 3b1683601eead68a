import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { AttributeType, Table } from 'aws-cdk-lib/aws-dynamodb'
import type { SQSBatchResponse } from 'aws-lambda'
import { LocalCloud } from 'serverless-outbox/local'
import { MAX_EVENTS, TOTAL_KEY } from './handlers/total.js'
import { type BenchRun, type Figure, figure } from './shared/benchmark.js'
import { functionVariables, TABLE_NAME } from './shared/environment.js'
import type { FunctionProcess } from './shared/function-process.js'
import { BATCH_MESSAGES, orderBatch } from './shared/order-batch.js'

/** The file of each handler, by its name in the figures. */
const HANDLERS: Readonly<Record<string, string>> = {
  ADD: 'total-by-add',
  'hand-written ADD': 'hand-written-total',
  'tx.get': 'total-by-get',
  'tx.get with concurrency 1': 'total-by-get',
  'own condition': 'total-by-condition',
  'batch ADD': 'total-by-batch-add',
  'batch tx.get': 'total-by-batch-get',
}
/** The environment variables that only one handler gets, by its name in the figures. */
const OWN_VARIABLES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'tx.get with concurrency 1': { HANDLER_CONCURRENCY: '1' },
}
/** How many invocations run at a time. Two is the lowest `maxConcurrency`. */
const INVOCATIONS = [1, 2, 5]
/** Batches in each measurement. */
const BATCHES = 20

/** How many transactions and how much time it takes if every event changes the same item. */
export async function hotItem(run: BenchRun): Promise<readonly Figure[]> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-bench-hot-item-'))
  let cloud: LocalCloud | undefined
  try {
    cloud = await LocalCloud.start({ assembly: synthesise(folder) })
    cloud.faults.inject({ service: 'dynamodb', kind: 'conflict' })
    const figures: Figure[] = []
    for (const name of Object.keys(HANDLERS)) figures.push(...(await measureHandler(name, cloud, run)))
    return figures
  } finally {
    await cloud?.stop()
    await rm(folder, { recursive: true })
  }
}

function synthesise(outdir: string): string {
  const app = new App({ outdir })
  new Table(new Stack(app, 'Bench'), 'Table', {
    tableName: TABLE_NAME,
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
  })
  return app.synth().directory
}

async function measureHandler(
  name: string,
  cloud: LocalCloud,
  { bundler, log, isTiny }: BenchRun,
): Promise<Figure[]> {
  log(`Changing one item: ${name} …`)
  const { endpoint, region, credentials } = cloud.clientConfig
  const variables = {
    ...functionVariables(endpoint),
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    ...OWN_VARIABLES[name],
  }
  const size = name.startsWith('batch') ? MAX_EVENTS : BATCH_MESSAGES
  const invocations = isTiny ? INVOCATIONS.slice(0, 2) : INVOCATIONS
  const functions: FunctionProcess[] = []
  try {
    while (functions.length < Math.max(...invocations)) {
      const fn = await bundler.start({ entry: `bench/handlers/${HANDLERS[name]}.ts`, variables })
      functions.push(fn)
      if (!isTiny) await fn.invoke(orderBatch())
    }
    const figures: Figure[] = []
    for (const running of invocations.map((count) => functions.slice(0, count))) {
      const label = `${name}, ${running.length} at a time`
      figures.push(
        ...(await measure(label, cloud, running, { batches: isTiny ? running.length : BATCHES, size })),
      )
    }
    return figures
  } finally {
    await Promise.all(functions.map((fn) => fn.stop()))
  }
}

/** Each function takes the next batch as soon as it is free. @throws Error if the total is not exact */
async function measure(
  label: string,
  cloud: LocalCloud,
  functions: readonly FunctionProcess[],
  { batches, size }: { readonly batches: number; readonly size: number },
): Promise<Figure[]> {
  const waiting = Array.from({ length: batches }, () => orderBatch(size))
  const before = await readTotal(cloud)
  let transactions = 0
  let failed = 0
  const stopCounting = cloud.listen({
    onCall: ({ operation }) => {
      if (operation === 'TransactWriteItems') transactions += 1
    },
  })
  const start = performance.now()
  await Promise.all(
    functions.map(async (fn) => {
      while (waiting.length > 0) {
        const { result } = await fn.invoke(waiting.pop())
        failed += (result as SQSBatchResponse).batchItemFailures.length
      }
    }),
  )
  const seconds = (performance.now() - start) / 1_000
  const effects = (await readTotal(cloud)) - before
  stopCounting()
  const events = batches * size
  if (effects !== events - failed)
    throw new Error(`${label}: ${events - failed} events had ${effects} effects`)
  return [
    figure(`${label}: transactions per effect`, transactions / effects),
    figure(`${label}: rate`, effects / seconds, 'events/s'),
    figure(`${label}: failed deliveries`, (100 * failed) / events, '%'),
  ]
}

async function readTotal(cloud: LocalCloud): Promise<number> {
  const client = new DynamoDBClient(cloud.clientConfig)
  const input = { TableName: TABLE_NAME, Key: TOTAL_KEY, ConsistentRead: true }
  const { Item } = await DynamoDBDocument.from(client)
    .get(input)
    .finally(() => client.destroy())
  return Item?.['n'] ?? 0
}
