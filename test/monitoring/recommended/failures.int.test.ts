import { expect, it } from 'vitest'
import { readRunbook } from '../../support/docs/runbook.js'
import { DECIDING_FAILURES, DENIED_CALLS, OTHER_CONSUMERS, OTHER_FAILURES, RARE_TRIES } from './failures.js'
import { setUpShop } from './set-up.js'

const MINUTE = 60_000
const ALL = [...DECIDING_FAILURES, ...DENIED_CALLS, ...OTHER_FAILURES]

it('each alarm of the runbook has a failure', () => {
  const alarms = readRunbook().filter(
    ({ heading, chapter }) => chapter.startsWith('Alarms of ') && heading !== chapter,
  )
  expect(ALL.flatMap(({ sections }) => sections).sort()).toEqual(alarms.map(({ heading }) => heading).sort())
})

const FAILURES =
  process.env['OUTBOX_LONG_TESTS'] === '1'
    ? [...ALL, ...RARE_TRIES, ...OTHER_CONSUMERS]
    : [...DECIDING_FAILURES, ...DENIED_CALLS, ...RARE_TRIES]

for (const failure of FAILURES) {
  const { pages, lasts, says } = failure
  const [alarm, limit] = pages
  it(`${alarm} pages when ${failure.what}`, async ({ annotate }) => {
    const shop = await setUpShop(failure)
    const { clock } = shop.cloud
    expect(await shop.paging()).not.toContain(alarm)
    const start = clock.now()
    await failure.cause(shop)
    while (clock.now() - start < limit * MINUTE && !(await shop.paging()).includes(alarm))
      await clock.advance(limit > 60 ? '4m' : '1m')

    const [paging, alarms] = [await shop.paging(), await shop.alarms()]
    const minutesUntil = (name: string): number =>
      Math.ceil((Number(alarms.get(name)?.StateTransitionedTimestamp) - start) / MINUTE)
    await annotate(paging.map((name) => `${name} after ${minutesUntil(name)} min`).join(', '))
    expect(paging).toContain(alarm)
    if (DECIDING_FAILURES.includes(failure)) expect(paging, 'no other alarm would do').toEqual([alarm])
    expect(minutesUntil(alarm)).toBeLessThanOrEqual(limit)
    const { StateTransitionedTimestamp } = alarms.get(alarm) ?? {}
    await failure.beforeCommands?.(shop)
    for (const [command, text] of Object.entries(says ?? {}))
      expect((await shop.run(`${command} --stack Shop`)).out).toMatch(text)

    if (lasts === undefined) return
    await clock.advance(lasts * MINUTE)
    expect((await shop.alarms()).get(alarm)).toMatchObject({
      StateValue: 'ALARM',
      StateTransitionedTimestamp,
    })
  })
}
