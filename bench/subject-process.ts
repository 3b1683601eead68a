import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { Session } from 'node:inspector/promises'
import type { SubjectOrder, SubjectReport } from './subject/subject.js'

const [, , module = ''] = process.argv
const { handler } = (await import(module)) as {
  readonly handler: (event: unknown, context: object) => Promise<unknown>
}

/** The sweeper's default timeout, used for every function. It is the shortest of the three defaults. Milliseconds. */
const TIMEOUT = 55_000

let payloads: readonly unknown[] = [{}]

async function run(invocations: number): Promise<SubjectReport> {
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

function report(milliseconds: number, cpuMilliseconds: number, result?: unknown): SubjectReport {
  return { milliseconds, cpuMilliseconds, peakMegabytes: peakKilobytes() / 1_024, result }
}

/** On Linux, `maxRSS` starts at the parent's value, so it would report the benchmark's own memory. */
function peakKilobytes(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1])
}

async function profiled(invocations: number, path: string): Promise<SubjectReport> {
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  // In microseconds. The default interval is longer than a whole call.
  await session.post('Profiler.setSamplingInterval', { interval: 100 })
  await session.post('Profiler.start')
  const made = await run(invocations)
  const { profile } = await session.post('Profiler.stop')
  await writeFile(path, JSON.stringify(profile))
  session.disconnect()
  return made
}

process.on('message', async ({ load, run: invocations, profile }: SubjectOrder) => {
  payloads = load ?? payloads
  process.send?.(await (profile === undefined ? run(invocations) : profiled(invocations, profile)))
})
process.on('disconnect', () => process.exit())
process.send?.(report(0, 0))
