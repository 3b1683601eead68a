import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalCloud } from 'serverless-outbox/local'
import { DAY, HOUR, MINUTE } from '../local/cloud/time/clock.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { listTimerRuns, setTimers, synthTimerApp } from './skip/timer-app.js'

const ROUNDS = 3
/** A timer waits for the next sweep. */
const MARGIN = 2 * MINUTE

interface Span {
  readonly move: 'advance' | 'skip'
  /** How many timers follow each other. */
  readonly timers: number
  /** The time between them, in milliseconds. */
  readonly every: number
}

/** The CPU time in which the local cloud lets hours, weeks and a year pass. */
export async function skip({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const short = { timers: 1, every: isTiny ? MINUTE : 2 * HOUR }
  const spans: Record<string, Span> = {
    'advance, 2 hours': { move: 'advance', ...short },
    'skip, 2 hours': { move: 'skip', ...short },
    'skip, a loan of 14 days': { move: 'skip', timers: 1, every: 14 * DAY },
    'skip, a year of monthly renewals': { move: 'skip', timers: isTiny ? 1 : 12, every: 30.5 * DAY },
  }
  const times = new Map<string, number[]>()
  const folder = await mkdtemp(join(tmpdir(), 'outbox-bench-'))
  try {
    const assembly = await synthTimerApp(folder)
    for (let round = 1; round <= (isTiny ? 1 : ROUNDS); round += 1) {
      log(`Letting time pass, round ${round} …`)
      const cloud = await LocalCloud.start({ assembly, seed: round })
      try {
        for (const [name, span] of Object.entries(spans))
          times.set(name, [...(times.get(name) ?? []), await measure(cloud, name, span)])
      } finally {
        await cloud.stop()
      }
    }
  } finally {
    await rm(folder, { recursive: true })
  }
  const [advanced = [], skipped = []] = times.values()
  return [
    ...[...times].map(([name, values]) => figure(`CPU of ${name}`, median(values), 'ms')),
    figure('CPU for 2 hours, advance / skip', ratio(advanced, skipped), '×'),
  ]
}

/** @returns the CPU time of this process, whose threads also run the functions, in milliseconds */
async function measure(cloud: LocalCloud, name: string, { move, timers, every }: Span): Promise<number> {
  const start = Math.round(cloud.clock.now())
  const [dueAt = start, ...later] = Array.from({ length: timers }, (_, place) => start + (place + 1) * every)
  await setTimers(cloud, { [name]: { dueAt, later, failsUntil: 0 } })
  await cloud.quiet()
  const before = process.cpuUsage()
  await cloud.clock[move](timers * every + MARGIN)
  const { user, system } = process.cpuUsage(before)
  const ran = (await listTimerRuns(cloud)).filter(({ id }) => id === name).length
  if (ran !== timers) throw new Error(`Expected ${timers} timers to run in "${name}", got ${ran}`)
  return (user + system) / 1_000
}
