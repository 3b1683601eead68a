import { expect, it, vi } from 'vitest'
import { SeenTypes } from '../../verifier/seen-types.js'

const HOUR = 3_600_000
const PLACED = { source: 'shop', type: 'Placed' }
const row = (hour: number, eventType = 'Placed') =>
  ({ source: 'shop', eventType, publishedAt: hour * HOUR }) as never
const span = (from: number, to: number) => ({ from: from * HOUR, to: to * HOUR })
const reload = (types: SeenTypes) => new SeenTypes(JSON.parse(JSON.stringify(types.toStored())), 900 * HOUR)

/** What the next run knows after one that began to read at hour 100. */
function afterRun(rows: never[], rollbacks: { from: number; to: number }[] = []): SeenTypes {
  const types = new SeenTypes(undefined, 100 * HOUR)
  types.rows.addPage(rows, { rollbacks, reverts: [] })
  return reload(types)
}

/** By default, the table is too large to look back. */
const isNew = (types: SeenTypes, hour: number, event = PLACED, lookBack = async () => {}) =>
  types.isNew(event, { releasedAt: hour * HOUR }, lookBack)

it('a type is new for a release that began no later than its first row', async () => {
  const types = afterRun([row(300), row(200), row(400)])
  expect([await isNew(types, 200), await isNew(types, 201)]).toEqual([true, false])
  expect(await isNew(types, 500, { ...PLACED, source: 'bank' })).toBe(true)
})

it('a row from a deployment that was rolled back does not make a type flow', async () => {
  expect(await isNew(afterRun([row(200), row(400)], [span(150, 250)]), 300)).toBe(true)
})

it('nor does it if a run has stored the row before the rollback', async () => {
  const types = afterRun([row(200)])
  types.rows.addPage([row(400)], { rollbacks: [span(150, 250)], reverts: [] })
  expect(await isNew(types, 300)).toBe(true)
})

it.each([
  ['is new for the next attempt', [400, 220, 350], true],
  ['flows if it was also published after the revert', [400, 260, 220], false],
])('a type that began with a reverted release %s', async (_, hours, expected) => {
  const attempts = [span(150, 250)]
  const types = afterRun([row(200)])
  types.rows.addPage(
    hours.map((hour) => row(hour)),
    { rollbacks: [], reverts: attempts },
  )
  const next = reload(types)
  expect(next.rows.list()).toHaveLength(2)
  expect(await next.isNew(PLACED, { releasedAt: 300 * HOUR, attempts }, async () => {})).toBe(expected)
  // For another consumer's release, it flows in any case.
  expect(await isNew(next, 300)).toBe(false)
})

it('no type is new for a release before which the check has read less than a day', async () => {
  const types = afterRun([])
  expect([await isNew(types, 123), await isNew(types, 124)]).toEqual([false, true])
  types.passOver(500 * HOUR)
  expect(await isNew(types, 400)).toBe(false)
})

it("the rows from before the check's start decide, and are needed only for a type without a known row", async () => {
  const types = afterRun([row(100, 'Sent')])
  const lookBack = vi.fn(async () => {
    types.rows.addPage([row(5)], { rollbacks: [], reverts: [] })
    types.noteAllRead()
  })
  expect(await isNew(types, 101, { ...PLACED, type: 'Sent' }, lookBack)).toBe(false)
  expect(lookBack).not.toHaveBeenCalled()
  expect(await isNew(types, 200, PLACED, lookBack)).toBe(false)
  expect(await isNew(reload(types), 101, { ...PLACED, type: 'Paid' })).toBe(true)
  expect(reload(types).unreadUntil).toBeUndefined()
})

it('no type is new once there are too many to store', async () => {
  const types = afterRun(Array.from({ length: 5_000 }, (_, at) => row(200, `Type${at}`)))
  expect(types.toStored().firstRows).toEqual([])
  expect(types.unreadUntil).toBeUndefined()
  expect(await isNew(types, 1_000, { ...PLACED, type: 'Type7' })).toBe(false)
})

it('a stack that is still to be deployed may be owed only the types that began with its release', async () => {
  const types = afterRun([row(150), row(250), row(210, 'Paid'), row(290, 'Sent')])
  const awaited = [{ releasedAt: 200 * HOUR }, { releasedAt: 205 * HOUR }]
  expect(await types.listNew(awaited, 280 * HOUR, async () => {})).toEqual([['shop', 'Paid', 210 * HOUR]])
})
