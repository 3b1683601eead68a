import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { SQS } from '@aws-sdk/client-sqs'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { chunk } from '../lib/util/collections.js'
import { seededRandom } from '../local/cloud/time/seeded-random.js'
import { handlerBundle } from '../scripts/handler-bundle.js'
import { counted, counter } from './handlers/counter.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'

const EVENTS = 1_000
const SEED = 1
const RUNS = 3
/** Milliseconds. */
const POLL_INTERVAL = 200
const TIME_LIMIT = 600_000

/** How fast an ordered consumer handles one aggregate's backlog, shuffled and in order. */
export async function hold({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const versions = Array.from({ length: isTiny ? 5 : EVENTS }, (_, index) => index + 1)
  const random = seededRandom(SEED)
  const shuffledVersions = versions
    .map((version) => ({ version, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ version }) => version)
  const folder = await mkdtemp(join(tmpdir(), 'outbox-bench-hold-'))
  try {
    const assembly = await synthesise(folder)
    const inOrder: number[] = []
    const shuffled: number[] = []
    for (let run = 0; run < (isTiny ? 1 : RUNS); run += 1) {
      log(`Handling ${versions.length} events of one aggregate in order, and then shuffled …`)
      inOrder.push(await eventsPerSecond(assembly, versions))
      shuffled.push(await eventsPerSecond(assembly, shuffledVersions))
    }
    return [
      figure('in order', median(inOrder), 'events/s'),
      figure('shuffled', median(shuffled), 'events/s'),
      figure('shuffled / in order', ratio(shuffled, inOrder), '×'),
    ]
  } finally {
    await rm(folder, { recursive: true })
  }
}

async function synthesise(folder: string): Promise<string> {
  const path = (relative: string) => fileURLToPath(new URL(relative, import.meta.url))
  const { code } = await handlerBundle(path('..'), path('handlers/holding-consumer.ts'))
  await mkdir(join(folder, 'code'))
  await writeFile(join(folder, 'code/index.mjs'), code)
  const app = new App({ outdir: join(folder, 'out'), context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Bench')
  const handler = new LambdaFunction(stack, 'Handler', {
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: Code.fromAsset(join(folder, 'code')),
    timeout: Duration.seconds(30),
  })
  const eventBus = new EventBus(stack, 'Bus')
  new OutboxConsumer(stack, 'Counter', counter, { eventBus, source: 'bench', handler, monitoring: {} })
  return app.synth().directory
}

/** Measures from the first message until the inbox has the last version. @throws Error if that never happens */
async function eventsPerSecond(assembly: string, versions: readonly number[]): Promise<number> {
  const cloud = await LocalCloud.start({ assembly, seed: SEED })
  const [sqs, dynamodb] = [new SQS(cloud.clientConfig), new DynamoDB(cloud.clientConfig)]
  const entries = versions.map((aggregateVersion) => ({
    Id: String(aggregateVersion),
    MessageBody: JSON.stringify(
      eventBridgeEvent(counted.create({ aggregateId: 'c', aggregateVersion, data: {} })),
    ),
  }))
  const position = {
    TableName: cloud.physicalId('Bench/Counter/Inbox'),
    Key: { pk: { S: 'INBOX-ORDER#Counter#Counter#c' } },
  }
  try {
    const start = performance.now()
    for (const Entries of chunk(entries, 10))
      await sqs.sendMessageBatch({ QueueUrl: cloud.physicalId('Bench/Counter/Queue'), Entries: [...Entries] })
    while ((await dynamodb.getItem(position)).Item?.['obVersion']?.N !== String(versions.length)) {
      if (performance.now() - start > TIME_LIMIT) throw new Error('The backlog did not drain')
      await sleep(POLL_INTERVAL)
    }
    return (versions.length / (performance.now() - start)) * 1_000
  } finally {
    await cloud.stop()
    sqs.destroy()
    dynamodb.destroy()
  }
}
