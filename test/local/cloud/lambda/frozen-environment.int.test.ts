import { expect, it, onTestFinished } from 'vitest'
import { createFunction } from './function-fixture.js'

const HOUR = 60 * 60_000

async function start(source: string) {
  const fixture = await createFunction({ files: { 'index.mjs': source } })
  onTestFinished(fixture.end)
  return fixture
}

it.each([
  ['responded', ''],
  ['thrown', "throw new Error('failed')"],
])('a function that has %s finishes its leftover work in its next invocation', async (_, ending) => {
  const { lambda, clock, invoke } = await start(`
    let leftover
    export const handler = async ({ isFirst }) => {
      if (!isFirst) return leftover
      leftover = new Promise((resolve) => setTimeout(() => resolve(Date.now()), 60_000))
      ${ending}
    }`)
  await lambda.invoke('{"isFirst":true}')
  await clock.advance(HOUR)
  // A second environment takes real time to start, in which the first one's timer would fire if it could.
  await (await start('export const handler = async () => {}')).invoke({})
  await clock.advance(HOUR)
  const thawedAt = clock.now()
  // A thread's clock reads whole milliseconds.
  expect(await invoke({})).toBeGreaterThanOrEqual(thawedAt - 1)
})

it('leftover work never happens if the environment ends first', async () => {
  const { lambda, clock, invoke, logLines } = await start(`
    export const handler = async ({ mail }) => {
      if (mail) setTimeout(() => console.log('mail sent'), 60_000)
    }`)
  await invoke({ mail: true })
  await clock.advance(HOUR)
  await (await start('export const handler = async () => {}')).invoke({})
  await lambda.kill()
  await invoke({})
  expect(logLines).toEqual([])
})

it('leftover work that throws fails the next invocation', async () => {
  const { clock, invoke } = await start(`
    export const handler = async ({ isFirst }) => {
      if (isFirst) setTimeout(() => { throw new Error('left over') }, 60_000)
      else await new Promise((resolve) => setTimeout(resolve, 1))
    }`)
  await invoke({ isFirst: true })
  await clock.advance(HOUR)
  await expect(invoke({})).rejects.toThrow('left over')
  await expect(invoke({})).resolves.toBeNull()
})

it('a handler that returns no promise gets to finish its work', async () => {
  const { clock, invoke, logLine } = await start(
    `export const handler = () => { setTimeout(() => console.log('finished'), 60_000) }`,
  )
  await invoke({})
  await clock.advance(HOUR)
  expect(await logLine('finished')).toBe('finished')
})
