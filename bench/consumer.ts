import { stat } from 'node:fs/promises'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { type FunctionProcess, measureCpu, type Workload } from './shared/function-process.js'
import { consumedBetween, totalCalls } from './shared/meter.js'
import { orderBatch } from './shared/order-batch.js'
import { startServices } from './shared/services.js'
import { stubTable } from './shared/stubs.js'

const BASELINE = 'a hand-written inbox'
/** The file of each handler, by its name in the figures. */
const HANDLERS: Readonly<Record<string, string>> = {
  createConsumer: 'consumer',
  'createConsumer with order': 'consumer-with-order',
  'createConsumer with batch': 'batch-consumer',
  [BASELINE]: 'hand-written-inbox',
  Powertools: 'powertools-consumer',
}
const NAMES = Object.keys(HANDLERS)
/** These also get the batch of a quiet queue. */
const WITH_ONE_MESSAGE = ['createConsumer', BASELINE]
const entryOf = (name: string): string => `bench/handlers/${HANDLERS[name]}.ts`

/** Batches per round. */
const INVOCATIONS = 20
const SINGLE_INVOCATIONS = 50
const STARTS = 15

type Start = (name: string) => Promise<FunctionProcess>
type Times = Readonly<Record<string, readonly number[]>>

/** Compares ways to skip duplicates, for batches of ten new events and of one. Each event writes one item. */
export async function consumer({ bundler, log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  // The stub remembers nothing, so every event is new.
  const services = await startServices({ dynamodb: stubTable([]) })
  const variables = functionVariables(services.endpoint)
  const start: Start = (name) => bundler.start({ entry: entryOf(name), variables })
  const batch = orderBatch()
  const workloads: Record<string, Workload> = {}
  const counts: Figure[] = []
  try {
    log('Handling batches of ten …')
    for (const name of NAMES) {
      const fn = await start(name)
      workloads[name] = { fn, invocations: INVOCATIONS, events: 1 }
      const before = services.consumption()
      await fn.invoke(batch)
      const calls = totalCalls(consumedBetween(before, services.consumption(), 1))
      const { size } = await stat(await bundler.bundle(entryOf(name)))
      counts.push(figure(`${name}: calls`, calls), figure(`${name}: bundle`, size / 1_024, 'KiB'))
    }
    const warm = await measureCpu(workloads, { isTiny })
    log('Handling batches of one …')
    const single = await withOneMessage(workloads, isTiny)
    log('Starting the consumers …')
    const cold = await coldStarts(start, batch, isTiny ? 1 : STARTS)
    return [
      ...counts,
      ...compare('CPU', warm),
      ...compare('CPU for one message', single),
      ...compare('cold start', cold),
    ]
  } finally {
    await Promise.all(Object.values(workloads).map(({ fn }) => fn.stop()))
    await services.stop()
  }
}

/** Uses the processes that are already running, so their CPU profiles end up showing these batches. */
async function withOneMessage(running: Readonly<Record<string, Workload>>, isTiny: boolean): Promise<Times> {
  const workloads: Record<string, Workload> = {}
  for (const [name, { fn }] of Object.entries(running)) {
    if (!WITH_ONE_MESSAGE.includes(name)) continue
    await fn.load([orderBatch(1)])
    workloads[name] = { fn, invocations: SINGLE_INVOCATIONS, events: 1 }
  }
  return measureCpu(workloads, { isTiny })
}

/** The CPU time from the start of a process to the end of its first batch. The handlers take turns. Milliseconds. */
async function coldStarts(start: Start, batch: unknown, rounds: number): Promise<Times> {
  const times: Record<string, number[]> = {}
  for (let round = 0; round < rounds; round += 1)
    for (const name of NAMES) {
      const fn = await start(name)
      const { totalCpuMilliseconds } = await fn.invoke(batch)
      await fn.stop()
      times[name] = [...(times[name] ?? []), totalCpuMilliseconds]
    }
  return times
}

function compare(what: string, times: Times): Figure[] {
  return Object.entries(times).flatMap(([name, own]) => [
    figure(`${name}: ${what}`, median(own), 'ms'),
    ...(name === BASELINE
      ? []
      : [figure(`${name}: ${what} / ${BASELINE}`, ratio(own, times[BASELINE] ?? []), '×')]),
  ])
}
