import { memoryTable } from './drain/memory-table.js'
import { type BenchRun, type Figure, figure, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { consumedBetween, totalCalls } from './shared/meter.js'
import { fillTable } from './shared/rows.js'
import { withTable } from './shared/services.js'

const TASKS: readonly Omit<DrainSettings, 'rows'>[] = [
  { task: 'deliver', failingShare: 0 },
  { task: 'deliver', failingShare: 0.05 },
  { task: 'archive', failingShare: 0 },
]

/** Measures how fast the sweeper drains a backlog and how much memory it uses, for small and large backlogs. */
export async function drain(run: BenchRun): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  // The first run only warms up the disk cache and this process. Its result is discarded.
  if (!run.isTiny)
    await measureDrain(run, { task: 'deliver', rows: Math.min(1_000, ...run.drainRows), failingShare: 0 })
  for (const task of TASKS) {
    const name = task.failingShare === 0 ? task.task : `${task.task}, ${task.failingShare * 100} % failing`
    const rates: number[] = []
    for (const rows of run.drainRows) {
      run.log(`Sweeping ${rows} rows (${name}) …`)
      const { eventsPerSecond, callsPerEvent, peakMegabytes } = await measureDrain(run, { ...task, rows })
      rates.push(eventsPerSecond)
      figures.push(
        figure(`${name}, ${rows} rows: rate`, eventsPerSecond, 'events/s'),
        figure(`${name}, ${rows} rows: AWS calls per event`, callsPerEvent),
        figure(`${name}, ${rows} rows: peak memory`, peakMegabytes, 'MB'),
      )
    }
    if (rates.length > 1)
      figures.push(figure(`${name}: rate, most rows / fewest rows`, ratio(rates.slice(-1), rates), '×'))
  }
  return figures
}

interface DrainSettings {
  /** What the sweeper does with the rows. */
  readonly task: 'deliver' | 'archive'
  /** How many rows are due when the first sweep begins. */
  readonly rows: number
  /** The share of events that EventBridge always fails, from 0 to 1. */
  readonly failingShare: number
}

interface DrainFigures {
  readonly eventsPerSecond: number
  /** The most memory that the process ever held. */
  readonly peakMegabytes: number
  /** Counts all of the sweeper's AWS calls. */
  readonly callsPerEvent: number
}

/** Limits the heap. With memory to spare, Node rarely collects garbage, so the peak would mostly measure garbage. */
const HEAP_MEGABYTES = 64

/** Runs the bundled sweeper in its own process until only the failing rows are left. */
async function measureDrain(
  { bundler }: BenchRun,
  { task, rows, failingShare }: DrainSettings,
): Promise<DrainFigures> {
  const failing = Math.round(rows * failingShare)
  return withTable({ dynamodb: memoryTable() }, async (services) => {
    await fillTable(services.endpoint, {
      state: task === 'deliver' ? 'handedOver' : 'published',
      rows,
      failing,
    })
    const before = services.consumption()
    const sweeper = await bundler.start({
      entry: 'lambdas/sweeper.ts',
      variables: functionVariables(services.endpoint, { hasArchive: task === 'archive' }),
      flags: [`--max-old-space-size=${HEAP_MEGABYTES}`],
    })
    let sweeps = 0
    let milliseconds = 0
    let peakMegabytes = 0
    while (services.accepted() < rows - failing || (task === 'archive' && services.deleted() < rows)) {
      const report = await sweeper.run(1)
      sweeps += 1
      milliseconds += report.milliseconds
      peakMegabytes = report.peakMegabytes
      if (sweeps > 100) throw new Error(`${services.accepted()} of ${rows - failing} after 100 sweeps`)
    }
    await sweeper.stop()
    const events = rows - failing
    return {
      eventsPerSecond: (events * 1_000) / milliseconds,
      peakMegabytes,
      callsPerEvent: totalCalls(consumedBetween(before, services.consumption(), events)),
    }
  })
}
