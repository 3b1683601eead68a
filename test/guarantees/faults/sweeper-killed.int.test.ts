import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { killCaller, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { entriesOf, isClaim, isMark, published, sendsEvents } from '../calls.js'
import { writeDueEvents } from '../set-up.js'

it.each(['before', 'after'])(
  'a sweeper that is killed just %s its mark loses no event, and only unmarked events are repeated',
  async (moment) => {
    const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
    const { cloud, ledger } = setup
    let kills = 0
    cloud.intercept(async (call, next) => {
      if (!isMark(call) || kills > 0) return next()
      kills += 1
      if (moment === 'after') await next()
      return killCaller(cloud, call)
    })
    // The events of one aggregate are one page and one call, so the sweeper holds all of them when it dies.
    await writeDueEvents(setup, ['a', 'a', 'a', 'a', 'a'])
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ errorType: 'Runtime.ExitError' })
    expect(kills).toBe(1)
    expect(published(cloud)).toHaveLength(5)

    // The dead sweeper's claim holds the rows until its lease of two minutes expires.
    await cloud.invoke(SWEEPER, {})
    expect(published(cloud)).toHaveLength(5)
    await cloud.clock.advance('2m 1s')
    await cloud.invoke(SWEEPER, {})
    await ledger.arrived(published(cloud).length)
    expect((await readRows(setup)).map(({ obStatus }) => obStatus)).toEqual(Array(5).fill('PUBLISHED'))
    const { lost, phantom, altered, duplicates } = ledger.balance()
    expect({ lost, phantom, altered }).toEqual({ lost: [], phantom: [], altered: [] })
    // Each row that was in flight is repeated once, unless the mark took effect.
    expect(duplicates).toBe(moment === 'after' ? 0 : 5)
    expect(cloud.calls({ caller: SWEEPER }).filter(sendsEvents)).toHaveLength(moment === 'after' ? 1 : 2)
  },
)

it('a row whose claim expired three times is sent last and alone, and does not become a dead letter', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud, ledger } = setup
  let isKilling = true
  cloud.intercept(async (call, next) => {
    if (!isClaim(call) || !isKilling) return next()
    await next()
    return killCaller(cloud, call)
  })
  await writeDueEvents(setup, ['a', 'a', 'a'])
  for (const claims of [1, 2, 3]) {
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ errorType: 'Runtime.ExitError' })
    for (const row of await readRows(setup))
      expect(row).toMatchObject({ obStatus: 'PENDING', obClaims: claims })
    // The next sweep respects the claim until it expires, although the sweeper that made it is dead.
    const before = cloud.calls().length
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
    expect(cloud.calls().slice(before).filter(isClaim)).toEqual([])
    await cloud.clock.advance('2m 1s')
  }
  expect(published(cloud)).toEqual([])

  isKilling = false
  await writeDueEvents(setup, ['fresh'])
  const before = cloud.calls().length
  expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
  const calls = cloud.calls().slice(before)
  const sent = calls.map((call) => entriesOf(call).map(({ Detail }) => aggregateOf(Detail)))
  expect(sent.filter((entries) => entries.length > 0)).toEqual([['fresh'], ['a'], ['a'], ['a']])
  await ledger.complete()
  // The killed sweepers had sent nothing, so there are no duplicates.
  expect(ledger.balance()).toMatchObject({ arrived: 4, lost: [], phantom: [], duplicates: 0, altered: [] })
  for (const row of await readRows(setup)) {
    expect(row).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(row).not.toHaveProperty('obDeaths')
    expect(row).not.toHaveProperty('obAttempts')
  }
  const suspected = await cloud.metrics({ name: 'EventsSuspected' })
  expect(suspected.map(({ value }) => value)).toEqual([3])
})

it('the next sweep after the lease delivers, once, the events that a killed sweeper had claimed', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(1) } }))
  const { cloud, ledger } = setup
  let victim: string | undefined
  // The sweeper claims several shards concurrently. It must get no response to any claim, or it could send that shard's
  // event before it dies, and the event would rightly arrive twice.
  cloud.intercept(async (call, next) => {
    if (!isClaim(call)) return next()
    victim ??= call.caller.environmentId
    const response = await next()
    return call.caller.environmentId === victim ? killCaller(cloud, call) : response
  })
  await writeDueEvents(setup, ['a', 'b', 'c'])
  await cloud.clock.advance('5m')
  await ledger.complete()
  const killed = cloud.invocations(SWEEPER).filter(({ errorType }) => errorType === 'Runtime.ExitError')
  expect(killed).toHaveLength(1)
  expect(ledger.balance()).toMatchObject({ arrived: 3, lost: [], phantom: [], duplicates: 0, altered: [] })
  const rows = await readRows(setup)
  expect(rows.map(({ obStatus }) => obStatus)).toEqual(['PUBLISHED', 'PUBLISHED', 'PUBLISHED'])
  // At least one row was claimed twice. Others were too, if their claims were in flight at the kill.
  expect(rows.map(({ obClaims }) => obClaims)).toContain(2)
})

function aggregateOf(detail: string): string {
  return (JSON.parse(detail) as { metadata: { aggregateId: string } }).metadata.aggregateId
}
