import { describe, expect, it } from 'vitest'
import { setUpFunction } from './function-fixture.js'

const HOUR = 60 * 60_000

describe('an environment that is frozen between invocations', () => {
  it.each([
    ['responded', ''],
    ['thrown', "throw new Error('failed')"],
  ])('finishes its leftover work in the next invocation after the handler has %s', async (_, ending) => {
    const { lambda, clock, invoke } = await setUpFunction(`
      let leftover
      export const handler = async ({ isFirst }) => {
        if (!isFirst) return leftover
        leftover = new Promise((resolve) => setTimeout(() => resolve(Date.now()), 60_000))
        ${ending}
      }`)
    await lambda.invoke('{"isFirst":true}')
    await clock.advance(HOUR)
    // Starting a second environment takes real time. If the first were not frozen, its timer would fire meanwhile.
    await (await setUpFunction('export const handler = async () => {}')).invoke({})
    await clock.advance(HOUR)
    const thawedAt = clock.now()
    // A thread's clock reads whole milliseconds.
    expect(await invoke({})).toBeGreaterThanOrEqual(thawedAt - 1)
  })

  it('drops its leftover work if it is killed first', async () => {
    const { lambda, clock, invoke, logLines } = await setUpFunction(`
      export const handler = async ({ mail }) => {
        if (mail) setTimeout(() => console.log('mail sent'), 60_000)
      }`)
    await invoke({ mail: true })
    await clock.advance(HOUR)
    await (await setUpFunction('export const handler = async () => {}')).invoke({})
    await lambda.kill()
    await invoke({})
    expect(logLines).toEqual([])
  })

  it('fails the next invocation if its leftover work throws', async () => {
    const { clock, invoke } = await setUpFunction(`
      export const handler = async ({ isFirst }) => {
        if (isFirst) setTimeout(() => { throw new Error('left over') }, 60_000)
        else await new Promise((resolve) => setTimeout(resolve, 1))
      }`)
    await invoke({ isFirst: true })
    await clock.advance(HOUR)
    await expect(invoke({})).rejects.toThrow('left over')
    await expect(invoke({})).resolves.toBeNull()
  })

  it('keeps running if the handler returns no promise', async () => {
    const { clock, invoke, logLine } = await setUpFunction(
      `export const handler = () => { setTimeout(() => console.log('finished'), 60_000) }`,
    )
    await invoke({})
    await clock.advance(HOUR)
    expect(await logLine('finished')).toBe('finished')
  })
})
