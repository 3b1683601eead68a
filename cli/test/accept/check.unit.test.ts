import { existsSync } from 'node:fs'
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type Check, type CheckContext, runCheck } from '../../accept/check.js'
import { CheckRun, poll, shared } from '../../accept/checks/context.js'
import { CHECKS } from '../../accept/checks/index.js'

function check(run: Check['run'], kind: Check['kind'] = 'requirement'): Check {
  return { id: 'sample', kind, assumption: 'It works.', dependents: [], expected: 'yes', run }
}

function start(time: 'local' | 'real' = 'local'): { context: CheckContext; stop: () => void } {
  const controller = new AbortController()
  let now = 0
  const advance = async (milliseconds: number): Promise<void> => {
    now += milliseconds
  }
  const run = new CheckRun({
    settings: { region: 'us-east-1' },
    signal: controller.signal,
    localClock: time === 'local' ? { now: () => now, advance } : undefined,
  })
  onTestFinished(() => run.close())
  return { context: run.context({}), stop: () => controller.abort(new Error('Interrupted.')) }
}

/** Makes an AWS call that never leaves the process, and finishes when `work` does. */
function call({ client }: CheckContext, work: () => Promise<unknown>): Promise<unknown> {
  const sts = client(STSClient)
  sts.middlewareStack.add(() => () => work().then(() => ({ response: {}, output: { $metadata: {} } })), {
    step: 'initialize',
  })
  return sts.send(new GetCallerIdentityCommand({}))
}

describe('runCheck', () => {
  it.each([
    ['requirement', 'yes', 'pass'],
    ['requirement', 'no', 'fail'],
    ['observation', 'yes', 'same'],
    ['observation', 'no', 'differs'],
  ] as const)('runs a check of kind %s that finds "%s", and reports "%s"', async (kind, actual, verdict) => {
    expect(
      await runCheck(
        check(async () => actual, kind),
        start().context,
      ),
    ).toMatchObject({ actual, verdict })
  })

  it.each<[string, 'local' | 'real', (context: CheckContext) => Promise<unknown>]>([
    ['sleeps in real time', 'real', ({ clock }) => clock.sleep(3_600_000)],
    ['sleeps in local time', 'local', ({ clock }) => clock.sleep(3_600_000)],
    ['waits for a call', 'real', (context) => call(context, () => new Promise(() => undefined))],
    ['ignores the error', 'real', ({ clock }) => clock.sleep(3_600_000).catch(() => undefined)],
  ])('reports "not run" if the run is stopped while the check %s', async (_, time, wait) => {
    const { context, stop } = start(time)
    const result = runCheck(
      check(() => wait(context).then(() => 'yes')),
      context,
    )
    stop()
    expect(await result).toMatchObject({ verdict: 'not run', actual: 'Interrupted.' })
  })
})

describe('the context of a check', () => {
  it('does not move the local clock during a call', async () => {
    const { context } = start()
    const sleeping = context.clock.sleep(5000)
    await call(context, async () => {
      for (let turn = 0; turn < 5; turn += 1) await new Promise(setImmediate)
    })
    expect(context.clock.now()).toBe(0)
    await sleeping
    expect(context.clock.now()).toBe(5000)
  })

  it('polls once more when the time is up', async () => {
    const { context } = start()
    expect(
      await poll(
        context,
        { within: 12 },
        async () => context.clock.now(),
        () => false,
      ),
    ).toBe(15_000)
  })

  it('does shared work once for each stack', () => {
    const work = shared(() => ({}))
    const { context } = start()
    expect(work(context)).toBe(work(context))
    expect(work(context)).not.toBe(work(start().context))
  })
})

describe('the checks', () => {
  it('have distinct IDs in lower case', () => {
    const ids = CHECKS.map(({ id }) => id).filter((id) => /^[a-z]+(-[a-z]+)*$/.test(id))
    expect(new Set(ids).size).toBe(CHECKS.length)
  })

  it('only name files that exist', () => {
    expect(CHECKS.filter(({ dependents }) => dependents.length === 0)).toEqual([])
    const paths = CHECKS.flatMap(({ dependents }) => dependents)
    expect(paths.filter((path) => !existsSync(new URL(`../../../${path}`, import.meta.url)))).toEqual([])
  })

  it('say why they cannot run if their stack is missing', async () => {
    const { context } = start()
    for (const result of await Promise.all(CHECKS.map((one) => runCheck(one, context))))
      expect(result).toMatchObject({ verdict: 'not run', actual: expect.stringContaining('has no output') })
  })
})
