import { randomUUID } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LambdaClient, UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { App, type Stack } from 'aws-cdk-lib'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { KEEPER_INTERVAL } from '../../lib/cdk/schedule.js'
import { itemBytes } from '../../lib/store/item-bytes.js'
import { LocalCloud } from '../../local/cloud/index.js'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import type { BenchRun } from '../shared/benchmark.js'
import {
  BATCHES,
  type Batches,
  type Counts,
  type MetricCounts,
  type StackCounts,
  TINY_LOAD,
  type UsageByRole,
} from './counts.js'
import { countIdleRun, countLargeIndex, countReads, hasCheck, runCheck } from './scheduled-check.js'
import {
  CONSUMER_NAME,
  type CodeOf,
  countLayout,
  countTemplate,
  HANDLERS,
  handWrittenStack,
  outboxStack,
} from './stacks.js'
import { countUsage, storedItems } from './usage.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** An event's data: 200 bytes as JSON. */
const DATA = { customerId: 'customer-1', totalCents: 1_000, note: 'x'.repeat(145) }
/** The fewest events that are counted for one pair of batch sizes. */
const FEWEST_EVENTS = 24

/** Runs the README's stack and a hand-written one in the local cloud, and counts everything that AWS would bill. */
export async function countStacks({ log, isTiny }: BenchRun): Promise<Omit<Counts, 'steps'>> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-bench-'))
  try {
    for (const handler of HANDLERS) {
      const { code } = await handlerBundle(ROOT, `bench/handlers/${handler}.ts`)
      await mkdir(join(folder, handler))
      await writeFile(join(folder, handler, 'index.mjs'), code)
    }
    const codeOf: CodeOf = (handler) => Code.fromAsset(join(folder, handler))
    const count = (
      name: string,
      build: (app: App, codeOf: CodeOf) => Stack,
      isShort = isTiny,
    ): Promise<StackCounts> => {
      log(`Counting the ${name} stack from request to effect …`)
      const outdir = join(folder, name)
      return countStack(build(new App({ outdir }), codeOf), outdir, isShort)
    }
    const outbox = await count('outbox', outboxStack)
    const handWritten = await count('hand-written', handWrittenStack)
    // An event uses the same with all alarms, so a short run is enough to count their metrics.
    const { metrics } = await count('all-alarms', (app) => outboxStack(app, codeOf, 'allAlarms'), true)
    return {
      outbox,
      handWritten,
      furtherConsumer: countLayout(codeOf, 'default').furtherConsumer,
      allAlarms: { ...countLayout(codeOf, 'allAlarms'), metrics },
      ownKeepers: countLayout(codeOf, 'ownKeepers'),
    }
  } finally {
    await rm(folder, { recursive: true })
  }
}

async function countStack(stack: Stack, assembly: string, isTiny: boolean): Promise<StackCounts> {
  const template = countTemplate(stack)
  // One shard without disorder, so that every batch is as large as the mapping allows.
  const streams = { shards: 1, recordsPerShard: 0, delayedTransactions: 0 }
  const cloud = await LocalCloud.start({ assembly, streams })
  try {
    await cloud.quiet()
    // The count starts and ends between scheduled runs. Otherwise it would include part of the keeper's first run.
    await cloud.clock.advance('10s')
    const isChecked = hasCheck(cloud)
    if (isChecked) await runCheck(cloud)
    const hours = isTiny ? KEEPER_INTERVAL.toHours({ integral: false }) : 1
    const scheduled = await countUsage(cloud, { roles: ['sweeper', 'keeper'], per: hours }, () =>
      cloud.clock.advance(hours * 3_600_000),
    )
    const idleHour = { ...scheduled, ...(isChecked && (await countIdleRun(cloud))) }
    const idle = await countMetrics(cloud)
    // A tiny run counts one small batch, which stands in for every load.
    const tiny = isTiny ? await countEvent(cloud, BATCHES[TINY_LOAD], 1) : undefined
    const counted = {
      1: tiny ?? (await countEvent(cloud, BATCHES[1])),
      100: tiny ?? (await countEvent(cloud, BATCHES[100])),
      1000: tiny ?? (await countEvent(cloud, BATCHES[1000])),
      full: tiny ?? (await countEvent(cloud, BATCHES.full)),
    }
    const rowBytes = Math.max(...(await storedItems(cloud)).map(itemBytes))
    const rowOverheadBytes = rowBytes - JSON.stringify(DATA).length
    const withReads = isChecked
      ? await countReads(cloud, await countShipments(cloud))
      : (one: UsageByRole) => one
    const event = {
      1: withReads(counted[1]),
      100: withReads(counted[100]),
      1000: withReads(counted[1000]),
      full: withReads(counted.full),
    }
    await sweepWithPendingEvent(cloud)
    const metrics = { idle, busy: await countMetrics(cloud) }
    await updateMapping(cloud, 'Relay', { Enabled: true })
    const busyHour = { ...idleHour, ...(isChecked && (await countLargeIndex(cloud))) }
    return { template, idleHour, busyHour, event, metrics, rowOverheadBytes }
  } finally {
    await cloud.stop()
  }
}

/** Lets events pile up before the relay, and then before the consumer, so that both get batches of the given sizes. */
async function countEvent(cloud: LocalCloud, batches: Batches, fewest = FEWEST_EVENTS): Promise<UsageByRole> {
  const events = Math.max(fewest, batches.relay)
  const before = await countShipments(cloud)
  await updateMapping(cloud, 'Relay', { Enabled: false })
  await updateMapping(cloud, CONSUMER_NAME, { Enabled: false })
  const usage = await countUsage(cloud, { roles: ['writer', 'relay', 'consumer'], per: events }, async () => {
    for (let index = 0; index < events; index += 1) await writeOrder(cloud)
    await updateMapping(cloud, 'Relay', { Enabled: true, BatchSize: batches.relay })
    await updateMapping(cloud, CONSUMER_NAME, { Enabled: true, BatchSize: batches.consumer })
  })
  const effects = (await countShipments(cloud)) - before
  if (effects !== events) throw new Error(`Expected ${events} requests to have an effect, got ${effects}`)
  for (const role of ['relay', 'consumer'] as const) {
    const size = 1 / (usage[role]?.invocations ?? 0)
    if (Math.abs(size - batches[role]) > 0.01)
      throw new Error(`Expected the ${role} to get batches of ${batches[role]}, got ${size}`)
  }
  return usage
}

async function countShipments(cloud: LocalCloud): Promise<number> {
  return (await storedItems(cloud)).filter((item) => item['sk']?.S === 'SHIPMENT').length
}

/** Under load, some sweep of each hour finds an event that is on its way. Only then does the sweeper report that count. */
async function sweepWithPendingEvent(cloud: LocalCloud): Promise<void> {
  await updateMapping(cloud, 'Relay', { Enabled: false })
  await writeOrder(cloud)
  await cloud.clock.advance('1m')
}

async function writeOrder(cloud: LocalCloud): Promise<void> {
  const writer = resourceNamed(cloud, 'AWS::Lambda::Function', 'Writer')
  await cloud.invoke(writer.logicalId, { orderId: randomUUID(), ...DATA })
}

async function updateMapping(
  cloud: LocalCloud,
  owner: string,
  changes: { readonly Enabled: boolean; readonly BatchSize?: number },
): Promise<void> {
  const { ref } = resourceNamed(cloud, 'AWS::Lambda::EventSourceMapping', owner)
  const lambda = new LambdaClient(cloud.clientConfig)
  await lambda.send(new UpdateEventSourceMappingCommand({ UUID: ref, ...changes }))
  lambda.destroy()
  await cloud.clock.advance('3s')
}

function resourceNamed(cloud: LocalCloud, type: string, name: string) {
  const found = cloud.resources(type).find(({ logicalId }) => logicalId.includes(name))
  if (found === undefined) throw new Error(`The stack has no ${type} for ${name}`)
  return found
}

/** AWS's own metrics are free, except those that a mapping opts in to. */
async function countMetrics(cloud: LocalCloud): Promise<MetricCounts> {
  const series = { outbox: new Set(), mapping: new Set(), consumer: new Set() }
  for (const { namespace, name, dimensions } of await cloud.metrics()) {
    const id = JSON.stringify([namespace, name, dimensions])
    if ('EventSourceMappingUUID' in dimensions) series.mapping.add(id)
    else if (!namespace.startsWith('AWS/')) series[id.includes(CONSUMER_NAME) ? 'consumer' : 'outbox'].add(id)
  }
  return { outbox: series.outbox.size, mapping: series.mapping.size, consumer: series.consumer.size }
}
