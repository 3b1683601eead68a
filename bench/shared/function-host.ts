import { writeFile } from 'node:fs/promises'
import { Session } from 'node:inspector/promises'
import { peakMegabytes } from './peak-memory.js'

// The program that stands in for Lambda's runtime. It loads one handler, and invokes it when `FunctionProcess` asks.

export interface HostCommand {
  /** Replaces the payloads. @default - keeps the previous ones; initially one empty payload */
  readonly load?: readonly unknown[]
  /** How many invocations to run, one after the other. They cycle through the payloads. */
  readonly run: number
  /** Where to write a CPU profile of these invocations. @default - none */
  readonly profile?: string
}

export interface RunReport {
  readonly milliseconds: number
  /** User and system time of the whole process. */
  readonly cpuMilliseconds: number
  /** The same since the process started, including Node's start and the handler's import. */
  readonly totalCpuMilliseconds: number
  /** The most memory that the process ever held. */
  readonly peakMegabytes: number
  /** What the last invocation returned. */
  readonly result?: unknown
}

const [, , module = ''] = process.argv
const { handler } = (await import(module)) as {
  readonly handler: (event: unknown, context: object) => Promise<unknown>
}

/** The sweeper's default timeout, used for every function. It is the shortest of the three defaults. Milliseconds. */
const TIMEOUT = 55_000

let payloads: readonly unknown[] = [{}]

async function run(invocations: number): Promise<RunReport> {
  let result: unknown
  const begin = performance.now()
  const cpuBefore = process.cpuUsage()
  for (let count = 0; count < invocations; count += 1) {
    const invokedAt = performance.now()
    result = await handler(payloads[count % payloads.length], {
      functionName: 'bench',
      awsRequestId: 'bench',
      invokedFunctionArn: 'arn:aws:lambda:eu-west-1:111122223333:function:bench',
      memoryLimitInMB: '512',
      getRemainingTimeInMillis: () => invokedAt + TIMEOUT - performance.now(),
    })
  }
  const { user, system } = process.cpuUsage(cpuBefore)
  return report(performance.now() - begin, (user + system) / 1_000, result)
}

function report(milliseconds: number, cpuMilliseconds: number, result?: unknown): RunReport {
  const { user, system } = process.cpuUsage()
  const totalCpuMilliseconds = (user + system) / 1_000
  return {
    milliseconds,
    cpuMilliseconds,
    totalCpuMilliseconds,
    peakMegabytes: peakMegabytes(),
    result,
  }
}

async function runWithProfiler(invocations: number, path: string): Promise<RunReport> {
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  // In microseconds. The default interval is longer than a whole call.
  await session.post('Profiler.setSamplingInterval', { interval: 100 })
  await session.post('Profiler.start')
  const runReport = await run(invocations)
  const { profile } = await session.post('Profiler.stop')
  await writeFile(path, JSON.stringify(profile))
  session.disconnect()
  return runReport
}

process.on('message', async ({ load, run: invocations, profile }: HostCommand) => {
  payloads = load ?? payloads
  process.send?.(await (profile === undefined ? run(invocations) : runWithProfiler(invocations, profile)))
})
process.on('disconnect', () => process.exit())
process.send?.(report(0, 0))
