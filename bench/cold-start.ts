import { execFile } from 'node:child_process'
import { mkdtempDisposable, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { functionVariables } from './shared/environment.js'
import { guideBundle } from './shared/guide-bundle.js'

interface Comparison {
  readonly name: string
  readonly entry: string
  readonly baseline: { readonly name: string; readonly entry: string }
}

const handlerPath = (file: string): string => `bench/handlers/${file}.ts`

const COMPARISONS: readonly Comparison[] = [
  ...['relay', 'sweeper', 'redrive'].map((name) => ({
    name,
    entry: `lambdas/${name}.ts`,
    baseline: { name: 'the SDK alone', entry: handlerPath(`sdk-${name}`) },
  })),
  {
    name: 'writer',
    entry: handlerPath('transact'),
    baseline: { name: 'a dual write', entry: handlerPath('dual-write') },
  },
  {
    name: 'createConsumerWithoutInbox',
    entry: handlerPath('consumer-without-inbox'),
    baseline: { name: 'a hand-written one', entry: handlerPath('plain-consumer') },
  },
]
const STARTS = 21

/** Measures the bundle size and load time of the outbox's functions, a writer and a consumer without an inbox. */
export async function coldStart({ bundler, log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const variables = functionVariables('http://127.0.0.1:1')
  const figures: Figure[] = []
  await using folder = await mkdtempDisposable(join(tmpdir(), 'outbox-bench-'))
  for (const { name, entry, baseline } of COMPARISONS) {
    log(`Starting the ${name} …`)
    const bundleOf = (file: string): Promise<string> =>
      entry.startsWith('lambdas/') ? bundler.bundle(file) : guideBundle(file, folder.path)
    const bundle = await bundleOf(entry)
    const baselineBundle = await bundleOf(baseline.entry)
    const times: number[] = []
    const baselineTimes: number[] = []
    for (let start = 0; start < (isTiny ? 1 : STARTS); start += 1) {
      times.push(await importTime(bundle, variables))
      baselineTimes.push(await importTime(baselineBundle, variables))
    }
    const [{ size }, { size: baselineSize }] = await Promise.all([stat(bundle), stat(baselineBundle)])
    figures.push(
      figure(`${name}: bundle`, size / 1_024, 'KiB'),
      figure(`${name}: bundle, ${baseline.name}`, baselineSize / 1_024, 'KiB'),
      figure(`${name}: bundle / ${baseline.name}`, size / baselineSize, '×'),
      figure(`${name}: import time`, median(times), 'ms'),
      figure(`${name}: import time, ${baseline.name}`, median(baselineTimes), 'ms'),
      figure(`${name}: import time / ${baseline.name}`, ratio(times, baselineTimes), '×'),
    )
  }
  return figures
}

/** The child process times itself, so that Node's own start-up is not counted. */
const PROGRAM = `
const begin = performance.now()
const { handler } = await import(process.argv[1])
if (typeof handler !== 'function') throw new Error('The bundle has no handler')
console.log(performance.now() - begin)
process.exit()`

/** Measures how long a new process takes to import the bundle. Milliseconds. */
async function importTime(bundle: string, variables: Readonly<Record<string, string>>): Promise<number> {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '-e', PROGRAM, pathToFileURL(bundle).href],
    {
      env: { PATH: process.env['PATH'], ...variables },
    },
  )
  return Number(stdout)
}
