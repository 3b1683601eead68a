import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { App, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { build } from 'esbuild'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { z } from 'zod'
import { INDEX_LAG } from '../cli/commands/shared/rows/published-rows.js'
import { LocalCloud } from '../local/cloud/index.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'
import { SOURCE } from './shared/environment.js'
import { LATENCY, serveTable } from './verify/generated-table.js'
import { measureHourlyCheck } from './verify/hourly-check.js'

const SIZES = [
  { events: 36_000, rounds: 3 },
  { events: 360_000, rounds: 1 },
]
/** An hour at 100 and at 1,000 events a second. */
const HOURS = [360_000, 3_600_000]
const TINY = [{ events: 360, rounds: 1 }]
const [COMMAND, READER] = ['verify-command', 'read-rows-and-records']

/** Inside the project, so that the bundles find their dependencies. */
const BUILD = fileURLToPath(new URL('../build', import.meta.url))

interface Setting {
  readonly folder: string
  readonly cloud: LocalCloud
  readonly publishedAt: number
  readonly events: number
}

interface Measured {
  readonly rate: number
  readonly calls: number
  readonly readUnits: number
  readonly megabytes: number
}

/** Compares `outbox verify` for one consumer with a program that only reads the same rows and records, and runs the hourly check. */
export async function verify({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  await mkdir(BUILD, { recursive: true })
  const folder = await mkdtemp(join(BUILD, 'verify-'))
  let cloud: LocalCloud | undefined
  try {
    const { assembly, outboxName } = synth(join(folder, 'assembly'))
    cloud = await LocalCloud.start({ assembly })
    await cloud.quiet()
    const publishedAt = cloud.clock.now() + 1
    await build({
      entryPoints: [COMMAND, READER].map((name) =>
        fileURLToPath(new URL(`handlers/${name}.ts`, import.meta.url)),
      ),
      outdir: folder,
      bundle: true,
      splitting: true,
      packages: 'external',
      format: 'esm',
      platform: 'node',
    })
    // Otherwise only the first round would wait for the index.
    await setTimeout(Math.max(0, publishedAt + INDEX_LAG - Date.now()))
    const figures: Figure[] = []
    for (const { events, rounds } of isTiny ? TINY : SIZES) {
      log(`Verifying ${events} events at ${LATENCY} ms a call …`)
      figures.push(...(await compare({ folder, cloud, publishedAt, events }, rounds)))
    }
    for (const events of isTiny ? [360] : HOURS) {
      log(`Running the hourly check over ${events} events …`)
      figures.push(...(await measureHourlyCheck({ cloud, outboxName, publishedAt, events })))
    }
    return figures
  } finally {
    await cloud?.stop()
    await rm(folder, { recursive: true })
  }
}

function synth(outdir: string): { assembly: string; outboxName: string } {
  const app = new App({ outdir })
  const stack = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: SOURCE,
    archive: true,
    monitoring: {},
    verify: false,
  })
  const code = Code.fromInline('exports.handler = async () => {}')
  const handler = new LambdaFunction(stack, 'Handler', {
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code,
  })
  const measured = defineEvent('Measured', { version: 1, aggregateType: 'Sample', schema: z.object({}) })
  outbox.addConsumer(defineConsumer('Counter', { events: [measured], effects: 'transaction' }), { handler })
  // The CDK's validation of the template takes seconds. Other parts must still get their own setting.
  const { CDK_VALIDATION } = process.env
  process.env['CDK_VALIDATION'] = 'false'
  const { directory } = app.synth()
  if (CDK_VALIDATION === undefined) delete process.env['CDK_VALIDATION']
  else process.env['CDK_VALIDATION'] = CDK_VALIDATION
  return { assembly: directory, outboxName: outbox.outboxName }
}

async function compare(setting: Setting, rounds: number): Promise<Figure[]> {
  const [own, bare]: [Measured[], Measured[]] = [[], []]
  for (let round = 0; round < rounds; round += 1) {
    own.push(await measure(COMMAND, setting))
    bare.push(await measure(READER, setting))
  }
  const all = (runs: readonly Measured[], field: keyof Measured): number[] => runs.map((run) => run[field])
  const name = `${setting.events} events`
  return [
    figure(`${name}: calls per 100 events`, (100 * median(all(own, 'calls'))) / setting.events),
    figure(`${name}: read units per event`, median(all(own, 'readUnits')) / setting.events),
    figure(`${name}: verify`, median(all(own, 'rate')), 'events/s'),
    figure(`${name}: only reading`, median(all(bare, 'rate')), 'events/s'),
    figure(`${name}: rate, verify / only reading`, ratio(all(own, 'rate'), all(bare, 'rate')), '×'),
    figure(`${name}: peak memory of verify`, Math.max(...all(own, 'megabytes')), 'MB'),
    figure(`${name}: peak memory of only reading`, Math.max(...all(bare, 'megabytes')), 'MB'),
  ]
}

/** The time is that of the whole process. */
async function measure(program: string, setting: Setting): Promise<Measured> {
  const { folder, publishedAt, events } = setting
  const { variables, counts, stop } = await serveTable(setting)
  const flags = ['--stack', 'Shop', '--until', new Date(publishedAt + 1).toISOString(), '--json']
  const env = { ...process.env, ...variables }
  const start = performance.now()
  const { stdout } = await promisify(execFile)(process.execPath, [join(folder, `${program}.js`), ...flags], {
    env,
  }).finally(stop)
  const seconds = (performance.now() - start) / 1_000
  if (counts.rows < events || counts.records < events)
    throw new Error(`Expected ${program} to read ${events} rows and records, got ${JSON.stringify(counts)}`)
  return {
    rate: events / seconds,
    calls: counts.calls,
    readUnits: counts.readUnits,
    megabytes: Number(stdout),
  }
}
