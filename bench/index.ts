import { mkdir } from 'node:fs/promises'
import { arch, cpus, loadavg, release, totalmem, type } from 'node:os'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { textTable } from '../cli/commands/text.js'
import { goOffline } from '../scripts/offline/environment.js'
import { coldStart } from './cold-start.js'
import { consumer } from './consumer.js'
import { customBus } from './custom-bus.js'
import { dailyLoop } from './daily-loop.js'
import { deadLetters } from './dead-letters.js'
import { delay } from './delay.js'
import { drain } from './drain.js'
import { hold } from './hold.js'
import { hotItem } from './hot-item.js'
import { idempotency } from './idempotency.js'
import { PRICES_READ } from './money/prices.js'
import { money } from './money.js'
import { rateLimit } from './rate-limit.js'
import { backlog, relay } from './relay.js'
import type { BenchRun, Figure } from './shared/benchmark.js'
import { Bundler } from './shared/function-process.js'
import { skip } from './skip.js'
import { startUp } from './start-up.js'
import { streamFunction } from './stream-function.js'
import { units } from './units.js'
import { verify } from './verify.js'
import { write } from './write.js'

/** The parts of the benchmark, in the order in which they run. */
const PARTS: Readonly<Record<string, (run: BenchRun) => Promise<readonly Figure[]>>> = {
  relay,
  backlog,
  'custom-bus': customBus,
  write,
  idempotency,
  'stream-function': streamFunction,
  consumer,
  'hot-item': hotItem,
  'cold-start': coldStart,
  'start-up': startUp,
  'daily-loop': dailyLoop,
  skip,
  units,
  money,
  delay,
  drain,
  hold,
  'rate-limit': rateLimit,
  'dead-letters': deadLetters,
  verify,
}
const PART_NAMES = Object.keys(PARTS)

const MAX_ROWS = 100_000
const DEFAULT_ROWS = '1000,5000,20000'
const TINY_ROWS = '20'
const PROFILES = fileURLToPath(new URL('../build/profiles', import.meta.url))

const USAGE = `usage: npm run bench -- [--json] [--profile] [--tiny] [--rows N,N,…] [<part>…]
  <part>     ${PART_NAMES.join(', ')}; default all of them
  --rows     how many rows wait for the sweeper, 1 to ${MAX_ROWS} each; default ${DEFAULT_ROWS}
  --profile  writes a CPU profile of each measured process to build/profiles; this distorts the figures
  --tiny     only checks that the parts work, and that units/counts.json is current; the times mean nothing
  --json     prints the figures as one JSON object, without the table`

interface Options {
  readonly json: boolean
  readonly profile: boolean
  readonly tiny: boolean
  /** In ascending order. */
  readonly rows: readonly number[]
  /** The parts to run. If it is empty, all of them run. */
  readonly parts: readonly string[]
}

type PartFigure = Figure & { readonly part: string }

/** @throws Error saying which argument is wrong, and how */
function parseOptions(): Options {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      json: { type: 'boolean', default: false },
      profile: { type: 'boolean', default: false },
      tiny: { type: 'boolean', default: false },
      rows: { type: 'string' },
    },
  })
  for (const part of positionals)
    if (!PART_NAMES.includes(part))
      throw new Error(`Expected a part to be one of ${PART_NAMES.join(', ')}, got \`${part}\``)
  const rows = (values.rows ?? (values.tiny ? TINY_ROWS : DEFAULT_ROWS)).split(',').map(Number)
  if (!rows.every((count) => Number.isInteger(count) && count >= 1 && count <= MAX_ROWS))
    throw new Error(`Expected \`--rows\` to be whole numbers from 1 to ${MAX_ROWS}, got \`${values.rows}\``)
  return { ...values, rows: rows.sort((a, b) => a - b), parts: positionals }
}

async function runParts({ parts, profile, rows, tiny }: Options): Promise<readonly PartFigure[]> {
  if (profile) await mkdir(PROFILES, { recursive: true })
  const bundler = await Bundler.open(profile ? PROFILES : undefined)
  const figures: PartFigure[] = []
  try {
    for (const [part, measure] of Object.entries(PARTS)) {
      if (parts.length > 0 && !parts.includes(part)) continue
      const measured = await measure({ bundler, drainRows: rows, isTiny: tiny, log: console.error })
      assertMeasured(part, measured)
      const labelled = measured.map((figure) => ({ part, ...figure }))
      figures.push(...labelled)
      // A full run takes a long time, so each part's figures are printed as soon as they are ready.
      if (!tiny) console.error(table(labelled))
    }
    return figures
  } finally {
    await bundler.close()
  }
}

/** Ratios are left out, because a very short time can be measured as 0. */
function assertMeasured(part: string, figures: readonly Figure[]): void {
  if (figures.length === 0) throw new Error(`The part ${part} measured nothing`)
  for (const { name, value, unit } of figures)
    if (unit !== '×' && !Number.isFinite(value))
      throw new Error(`Expected a number for "${name}" in the part ${part}, got ${value}`)
}

function table(figures: readonly PartFigure[]): string {
  const rows = figures.map(({ part, name, value, unit }) => [part, name, `${round(value)} ${unit}`])
  return textTable(['PART', 'FIGURE', 'VALUE'], rows).join('\n')
}

/** Rounds to three significant digits. From 1,000 up, it rounds to a whole number. */
function round(value: number): number {
  return Math.abs(value) >= 1_000 ? Math.round(value) : Number(value.toPrecision(3))
}

goOffline()

let options: Options
try {
  options = parseOptions()
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  console.error(USAGE)
  process.exit(2)
}

const date = new Date().toISOString()
const machine = {
  processor: cpus()[0]?.model ?? 'unknown',
  processors: cpus().length,
  memoryGigabytes: Math.round(totalmem() / 1024 ** 3),
  system: `${type()} ${release()} ${arch()}`,
  node: process.version,
}
// The load is reported because other work on this machine slows the benchmarks down, and not evenly.
const load = loadavg()
const figures = await runParts(options)
const report = JSON.stringify({ date, machine, pricesRead: PRICES_READ, load, figures })

if (options.json) console.log(report)
else if (options.tiny)
  console.log(`These parts work: ${[...new Set(figures.map(({ part }) => part))].join(', ')}`)
else {
  const { processors, processor, node } = machine
  console.log(`\n${date}, ${processors} × ${processor}, Node ${node}, load ${load[0]?.toFixed(1)}\n`)
  console.log(`${table(figures)}\n`)
  if (options.profile) console.log(`Profiles: ${PROFILES}\n`)
  console.log(report)
}
