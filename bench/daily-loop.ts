import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Overview } from '../cli/commands/local/overview.js'
import type { WatchEvent } from '../cli/watch/app-watcher.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const FOLDERS = ['bin', 'cli', 'examples', 'lambdas', 'lib', 'local', 'scripts']
const FILES = ['cdk.json', 'package.json', 'package-lock.json', 'tsconfig.json']
const PLAIN_SYNTH = ['--app', 'npx tsx bin/app.ts', '--build', 'npm run --silent build:handlers']
const ROUNDS = 3

const NAMES = {
  plain: 'plain synth, with validation and all bundling',
  cold: 'npm run synth, empty cache',
  edited: 'npm run synth, one handler changed',
  warm: 'npm run synth, no handler changed',
  handler: 'watch: handler saved until it responds',
  shared: 'watch: events.ts saved until the API responds',
  stack: 'watch: stack saved until it is deployed',
} as const
type Step = keyof typeof NAMES

/** How long you wait after a change to the example. It edits a copy of the repository. */
export async function dailyLoop({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  const times = new Map<Step, number[]>()
  const time = async (step: Step, work: () => Promise<unknown>): Promise<void> => {
    const start = performance.now()
    await work()
    times.set(step, [...(times.get(step) ?? []), performance.now() - start])
  }
  const copy = await mkdtemp(join(tmpdir(), 'outbox-bench-'))
  try {
    for (const name of [...FOLDERS, ...FILES])
      await cp(join(ROOT, name), join(copy, name), {
        recursive: true,
        filter: (path) => !path.endsWith('node_modules'),
      })
    await symlink(join(ROOT, 'node_modules'), join(copy, 'node_modules'))
    if (isTiny) {
      log('Editing the example …')
      // The other synths differ only in what they validate and find in the cache.
      await time('plain', () => synth(copy, PLAIN_SYNTH, { CDK_VALIDATION: 'false' }))
      await timeWatch(copy, time)
    } else {
      // Fills the caches of tsx and the operating system, which would otherwise slow down the first measurement.
      await synth(copy)
      for (let round = 1; round <= ROUNDS; round += 1) {
        log(`Editing the example, round ${round} of ${ROUNDS} …`)
        await timeSynths(copy, time)
        await timeWatch(copy, time)
      }
    }
  } finally {
    await rm(copy, { recursive: true })
  }
  return [...times].flatMap(([step, values]) => [
    figure(NAMES[step], median(values), 'ms'),
    ...(step === 'plain'
      ? []
      : [figure(`${NAMES[step]} / plain synth`, ratio(values, times.get('plain') ?? []), '×')]),
  ])
}

type Timer = (step: Step, work: () => Promise<unknown>) => Promise<void>

async function timeSynths(copy: string, time: Timer): Promise<void> {
  await time('plain', () => synth(copy, PLAIN_SYNTH, { OUTBOX_BUNDLE_CACHE: 'off', CDK_VALIDATION: 'true' }))
  await rm(join(copy, 'build/.cache'), { recursive: true, force: true })
  await time('cold', () => synth(copy))
  await editHandler(copy)
  await time('edited', () => synth(copy))
  await time('warm', () => synth(copy))
}

async function timeWatch(copy: string, time: Timer): Promise<void> {
  const child = spawn(process.execPath, ['--import', 'tsx', 'bin/outbox.ts', 'local', '--watch', '--json'], {
    cwd: copy,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const closed = once(child, 'close')
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  type Line = Partial<Overview> & { readonly watch?: WatchEvent }
  const until = async (matches: (line: Line) => boolean): Promise<Line> => {
    for (let next = await lines.next(); next.done !== true; next = await lines.next()) {
      const line: Line = JSON.parse(next.value)
      if (line.watch?.kind === 'failed') throw new Error(line.watch.message)
      if (matches(line)) return line
    }
    throw new Error('outbox local --watch ended early')
  }
  try {
    const { outputs } = await until((line) => line.outputs !== undefined)
    const deployed = (): Promise<Line> => until(({ watch }) => watch?.kind === 'deployed')
    const respondsWith = async (text: string): Promise<void> => {
      await until(({ watch }) => watch?.kind === 'reloaded' && watch.functions.includes('Orders/OrdersApi'))
      const body = await (await fetch(String(outputs?.['Orders']?.['OrdersUrl']))).text()
      if (!body.includes(text)) throw new Error(`Expected the new code to respond, got ${body}`)
    }
    const output = `new CfnOutput(this, 'At${Date.now()}', { value: 'new' });`
    await edit(copy, 'orders-stack.ts', /const api = /, `${output} $&`)
    await time('stack', deployed)
    const text = await editHandler(copy)
    await time('handler', () => respondsWith(text))
    await edit(copy, 'events.ts', /$/, `Reflect.set(globalThis, 'editedAt', ${Date.now()})\n`)
    await time('shared', () => respondsWith(text))
  } finally {
    child.kill()
    await closed
  }
}

/** @returns text that the API's response to an unknown path now contains */
async function editHandler(copy: string): Promise<string> {
  const text = `NOT_FOUND${Date.now()}`
  await edit(copy, 'orders-api.ts', /NOT_FOUND\d*/g, text)
  return text
}

async function edit(copy: string, name: string, pattern: RegExp, replacement: string): Promise<void> {
  const path = join(copy, 'examples/orders', name)
  const text = await readFile(path, 'utf8')
  if (text.search(pattern) < 0) throw new Error(`Expected ${name} to contain ${pattern}`)
  await writeFile(path, text.replace(pattern, replacement))
}

async function synth(cwd: string, args: readonly string[] = [], env: NodeJS.ProcessEnv = {}): Promise<void> {
  await promisify(execFile)('npm', ['run', 'synth', '--', ...args], { cwd, env: { ...process.env, ...env } })
}
