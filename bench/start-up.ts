import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { registerRunningCloud } from '../cli/commands/running-cloud.js'
import { type BenchRun, type Figure, figure, median, ratio } from './shared/benchmark.js'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const CLI = 'dist/bin/outbox.js'
const ROUNDS = 11

/** Measures how long the built CLI takes to respond, and how long the built package takes to import. */
export async function startUp({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  // A tiny run uses the last build, because a new one would delete dist/ while other steps of CI use it.
  if (!isTiny) {
    log('Building the package …')
    await node(['--import', 'tsx', 'scripts/build.ts'])
  }
  const rounds = isTiny ? 1 : ROUNDS
  log('Starting the CLI …')
  return [
    await extraStartTime('--version', rounds),
    await extraStartTime('--help', rounds),
    await localStatus(rounds),
    ...(await packageImport(rounds)),
  ]
}

async function extraStartTime(flag: string, rounds: number): Promise<Figure> {
  const [own = [], bare = []] = await timeInTurns(rounds, [CLI, flag], ['-e', '0'])
  const value = median(own) - median(bare)
  return figure(`outbox ${flag}: time on top of Node's own start`, value, 'ms')
}

async function localStatus(rounds: number): Promise<Figure> {
  // The constructs need the handlers that were just built.
  const { App, Stack } = await import('aws-cdk-lib')
  const { TransactionalOutbox } = await import('serverless-outbox/cdk')
  const { LocalCloud } = await import('serverless-outbox/local')
  const assembly = await mkdtemp(join(tmpdir(), 'outbox-bench-'))
  try {
    const app = new App({ outdir: assembly })
    new TransactionalOutbox(new Stack(app, 'Shop'), 'Outbox', { source: 'shop' })
    app.synth()
    const cloud = await LocalCloud.start({ assembly })
    try {
      await registerRunningCloud(assembly, cloud)
      const [times = []] = await timeInTurns(rounds, [CLI, 'status', '--local', assembly])
      return figure('outbox status --local', median(times), 'ms')
    } finally {
      await cloud.stop()
    }
  } finally {
    await rm(assembly, { recursive: true })
  }
}

async function packageImport(rounds: number): Promise<Figure[]> {
  const [own = [], sdk = []] = await timeInTurns(
    rounds,
    ['--input-type=module', '-e', "import 'serverless-outbox'"],
    ['--input-type=module', '-e', "import '@aws-sdk/client-dynamodb'; import '@aws-sdk/lib-dynamodb'"],
  )
  const name = 'node importing serverless-outbox'
  return [
    figure(name, median(own), 'ms'),
    figure('node importing only the DynamoDB clients', median(sdk), 'ms'),
    figure(`${name} / only the DynamoDB clients`, ratio(own, sdk), '×'),
  ]
}

/** Milliseconds from start to exit for each command. They take turns, so that other load affects them equally. */
async function timeInTurns(rounds: number, ...commands: (readonly string[])[]): Promise<number[][]> {
  const runs = commands.map((args): { args: readonly string[]; times: number[] } => ({ args, times: [] }))
  for (let round = 0; round < rounds; round += 1)
    for (const { args, times } of runs) {
      const start = performance.now()
      await node(args)
      times.push(performance.now() - start)
    }
  return runs.map(({ times }) => times)
}

async function node(args: readonly string[]): Promise<void> {
  const env = {
    PATH: process.env['PATH'],
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
  }
  await promisify(execFile)(process.execPath, args, { cwd: ROOT, env })
}
