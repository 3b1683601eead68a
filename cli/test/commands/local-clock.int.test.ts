import { LocalCloud } from 'serverless-outbox/local'
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest'
import { systemClock } from '../../../lib/util/clock.js'
import { run } from '../../commands/run.js'

const DAY = 86_400_000

const cloud = await LocalCloud.start({ stacks: [] })
cloud.clock.jump('48h')

beforeEach(() => void vi.stubEnv('AWS_ENDPOINT_URL', cloud.endpoint))
afterEach(() => void vi.unstubAllEnvs())
afterAll(() => cloud.stop())

/** How far the command's clock is ahead of this machine's while it prints its help. */
async function daysAhead(...args: readonly string[]): Promise<number> {
  let lead = Number.NaN
  const print = (): void => {
    lead = Math.abs(systemClock.now() - Date.now())
  }
  await run([...args, '--help'], { out: print, error: print })
  return Math.round(lead / DAY)
}

it('a command follows the clock of the local cloud at AWS_ENDPOINT_URL', async () => {
  expect(await daysAhead('verify')).toBe(2)
})

it('a command follows the clock of the local cloud at --endpoint-url', async () => {
  vi.stubEnv('AWS_ENDPOINT_URL', undefined)
  expect(await daysAhead('verify', '--endpoint-url', cloud.endpoint)).toBe(2)
  expect(await daysAhead('verify', `--endpoint-url=${cloud.endpoint}`)).toBe(2)
})

it.each([
  ['verify', '--endpoint-url', 'http://127.0.0.1:9'],
  ['verify', '--local=no-such-folder'],
  ['local', '--watch'],
])('%s %s is about another cloud, so it ignores that clock', async (...args) => {
  expect(await daysAhead(...args)).toBe(0)
})

it.each([
  ['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS', 'true'],
  ['AWS_ENDPOINT_URL', 'http://127.0.0.1:99999'],
])("a command keeps this machine's clock with %s=%s", async (name, value) => {
  vi.stubEnv(name, value)
  expect(await daysAhead('verify')).toBe(0)
})

it.each([
  [['replay', '--since', '1h'], 1],
  [['replay', '--since=2h', '--until=1h'], 1],
  [['erase', '--archive-since', '90d'], 1],
  [['replay', '--since', '2026-11-30'], 0],
  [['status'], 0],
])("%j prints %i lines about the cloud's clock", async (args, count) => {
  const lines: string[] = []
  await run([...args, '--help'], { out: () => undefined, error: (line) => void lines.push(line) })
  expect(lines).toEqual(Array(count).fill(expect.stringContaining("The local cloud's clock is")))
})
