import { addBacklog, type BacklogKind } from './drain/add-backlog.js'
import { WHOLE_PROCESSOR } from './drain/lambda-clock.js'
import { memoryTable } from './drain/memory-table.js'
import { type BenchRun, type Figure, figure } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import type { RunReport } from './shared/function-host.js'
import { consumedBetween, totalCalls } from './shared/meter.js'
import { startServices } from './shared/services.js'

interface Task extends BacklogKind {
  readonly name: string
  readonly hasArchive?: true
}

const SEND: Task = { name: 'sending', state: 'fresh' }
const SEND_WITH_ARCHIVE: Task = { name: 'sending, with an archive', state: 'fresh', hasArchive: true }
const SEND_FAILING: Task = { name: 'sending, 5 % failing', state: 'fresh', failsEvery: 20 }
const ARCHIVE: Task = { name: 'archiving', state: 'published', hasArchive: true }

/** The defaults of `sweeper.memorySize` and `sweeper.interval`. */
const DEFAULT_MEGABYTES = 512
const INTERVAL_SECONDS = 60

/** More than one sweep can finish on any machine, because its calls alone would take too long. */
const ENDLESS_ROWS = 190_000
const WARM_UP_ROWS = 5_000
const TINY_ROWS = 20

/** With memory to spare, Node rarely collects garbage, so the peak would mostly measure garbage. */
const SMALL_HEAP = ['--max-old-space-size=64']

/** Measures how fast a deployed sweeper drains a backlog, and whether a larger backlog costs more for each event. */
export async function drain(run: BenchRun): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  for (const megabytes of run.isTiny ? [DEFAULT_MEGABYTES] : [DEFAULT_MEGABYTES, WHOLE_PROCESSOR])
    for (const task of run.isTiny ? [SEND_WITH_ARCHIVE] : [SEND, SEND_WITH_ARCHIVE, SEND_FAILING, ARCHIVE])
      figures.push(await measureRate(run, task, megabytes))
  for (const task of run.isTiny ? [SEND_FAILING, ARCHIVE] : [SEND, SEND_FAILING, ARCHIVE])
    for (const rows of run.drainRows) figures.push(...(await measureUsage(run, task, rows)))
  return figures
}

/** Divides the events of one warm sweep by the time from its start to the next sweep's. */
function measureRate(run: BenchRun, task: Task, megabytes: number): Promise<Figure> {
  const name = `${task.name}, ${megabytes} MB`
  run.log(`Sweeping (${name}) …`)
  return withSweeper(run, { task, megabytes }, async ({ add, sweep }) => {
    if (!run.isTiny) {
      await add(WARM_UP_ROWS)
      await sweep()
    }
    const waiting = await add(run.isTiny ? TINY_ROWS : ENDLESS_ROWS)
    const { events } = await sweep()
    if (!run.isTiny && events >= waiting) throw new Error(`The sweep ran out of rows (${name})`)
    return figure(name, events / INTERVAL_SECONDS, 'events/s')
  })
}

/** Sweeps until only the failing rows are left. */
function measureUsage(run: BenchRun, task: Task, rows: number): Promise<readonly Figure[]> {
  const name = `${task.name}, ${rows} rows`
  run.log(`Sweeping (${name}) …`)
  return withSweeper(run, { task, megabytes: WHOLE_PROCESSOR, flags: SMALL_HEAP }, async ({ add, sweep }) => {
    const events = await add(rows)
    const sweeps: Sweep[] = []
    const total = (field: 'events' | 'calls' | 'cpuMilliseconds'): number =>
      sweeps.reduce((sum, each) => sum + each[field], 0)
    while (total('events') < events) sweeps.push(await sweep())
    return [
      figure(`${name}: CPU per event`, total('cpuMilliseconds') / events, 'ms'),
      figure(`${name}: AWS calls per event`, total('calls') / events),
      figure(`${name}: peak memory`, Math.max(...sweeps.map(({ peakMegabytes }) => peakMegabytes)), 'MB'),
    ]
  })
}

interface Sweep extends RunReport {
  /** How many events it sent, or archived and deleted. */
  readonly events: number
  readonly calls: number
}

interface SweeperSettings {
  readonly task: Task
  /** The function's memory, which decides its share of a processor. */
  readonly megabytes: number
  /** Command-line flags for Node. @default - none */
  readonly flags?: readonly string[]
}

interface RunningSweeper {
  /** Adds due rows, and returns how many of them will not fail. */
  readonly add: (rows: number) => Promise<number>
  /** @throws Error if the sweep finishes no event */
  readonly sweep: () => Promise<Sweep>
}

/** Starts the bundled sweeper in its own process with an empty table, runs `work`, and stops both again. */
async function withSweeper<Result>(
  { bundler }: BenchRun,
  { task, megabytes, flags }: SweeperSettings,
  work: (sweeper: RunningSweeper) => Promise<Result>,
): Promise<Result> {
  const table = memoryTable()
  const services = await startServices({ dynamodb: table })
  const finished = task.state === 'published' ? services.deleted : services.accepted
  try {
    const sweeper = await bundler.start({
      entry: 'bench/handlers/deployed-sweeper.ts',
      variables: {
        ...functionVariables(services.endpoint, task),
        AWS_LAMBDA_FUNCTION_MEMORY_SIZE: String(megabytes),
      },
      flags,
    })
    const sweep = async (): Promise<Sweep> => {
      const before = { events: finished(), consumption: services.consumption() }
      const report = await sweeper.run(1)
      const events = finished() - before.events
      if (events === 0) throw new Error(`A sweep finished no event (${task.name})`)
      if (services.deleted() > services.accepted()) throw new Error('More rows were deleted than archived')
      const calls = totalCalls(consumedBetween(before.consumption, services.consumption(), 1))
      return { ...report, events, calls }
    }
    return await work({ add: (rows) => addBacklog(table, task, rows), sweep }).finally(() => sweeper.stop())
  } finally {
    await services.stop()
  }
}
