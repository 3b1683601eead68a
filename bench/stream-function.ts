import type { DynamoDBRecord, DynamoDBStreamEvent } from 'aws-lambda'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { startServices } from './shared/services.js'
import { stubTable } from './shared/stubs.js'

/** Milliseconds. */
const LATENCY = 20
/** Lambda's default. A shard has one batch in progress at a time. */
const BATCH_SIZE = 100
const WARM_UPS = 5
const ROUNDS = 5

/** How many records of one shard the recipe's stream function publishes in a second. */
export async function streamFunction({ bundler, log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  log('Publishing stream records through the outbox …')
  // The stub remembers no key, so each round publishes the batch again.
  const services = await startServices({ dynamodb: stubTable([]), latency: LATENCY })
  const entry = 'examples/recipes/stream-function/handler.ts'
  const variables = { ...functionVariables(services.endpoint), PUBLISHER_ID: 'bench' }
  const fn = await bundler.start({ entry, variables })
  const size = isTiny ? 2 : BATCH_SIZE

  async function measure(items: number): Promise<{ rate: number; cpu: number }> {
    const start = performance.now()
    const { cpuMilliseconds } = await fn.invoke(createBatch(size, items))
    return { rate: (1000 * size) / (performance.now() - start), cpu: cpuMilliseconds / size }
  }

  try {
    for (let round = 0; round < (isTiny ? 0 : WARM_UPS); round += 1) await measure(size)
    const [many, one, cpu]: [number[], number[], number[]] = [[], [], []]
    for (let round = 0; round < (isTiny ? 1 : ROUNDS); round += 1) {
      const measured = await measure(size)
      many.push(measured.rate)
      cpu.push(measured.cpu)
      one.push((await measure(1)).rate)
    }
    return [
      figure('records a second, different items', median(many)),
      figure('records a second, one item', median(one)),
      figure('different items / one item', ratio(many, one), '×'),
      figure('CPU per record', median(cpu), 'ms'),
    ]
  } finally {
    await fn.stop()
    await services.stop()
  }
}

function createBatch(size: number, items: number): DynamoDBStreamEvent {
  const createRecord = (index: number): DynamoDBRecord => {
    const orderId = { S: `order-${index % items}` }
    return {
      eventID: String(index),
      dynamodb: { Keys: { pk: orderId }, NewImage: { orderId, status: { S: 'paid' } } },
    }
  }
  return { Records: Array.from({ length: size }, (_, index) => createRecord(index)) }
}
