import { expect, it } from 'vitest'
import { SeenTypes } from '../../verifier/seen-types.js'

const PLACED = { source: 'shop', type: 'Placed' }
const row = (publishedAt: number, eventType = 'Placed') =>
  ({ source: 'shop', eventType, publishedAt }) as never

/** What the next run knows after one that began to read at 100. */
function afterRun(rows: never[], rollbacks: { from: number; to: number }[] = []): SeenTypes {
  const types = new SeenTypes(undefined, 100)
  types.rows.addPage(rows, rollbacks)
  return new SeenTypes(JSON.parse(JSON.stringify(types.toStored())), 900)
}

it('a type is new for a release that began no later than its first row', () => {
  const types = afterRun([row(300), row(200), row(400)])
  expect([200, 201].map((at) => types.isNew(PLACED, at))).toEqual([true, false])
  expect(types.isNew({ ...PLACED, source: 'bank' }, 500)).toBe(true)
})

it('a row from a deployment that was rolled back does not make a type flow', () => {
  expect(afterRun([row(200), row(400)], [{ from: 150, to: 250 }]).isNew(PLACED, 300)).toBe(true)
})

it('no type is new for a release before which the check has read nothing', () => {
  const types = afterRun([])
  expect([100, 101].map((at) => types.isNew(PLACED, at))).toEqual([false, true])
  types.passOver(500)
  expect(types.isNew(PLACED, 400)).toBe(false)
})

it('no type is new once there are too many to store', () => {
  const types = afterRun(Array.from({ length: 5_000 }, (_, at) => row(200, `Type${at}`)))
  expect(types.toStored().firstRows).toEqual([])
  expect(types.isNew({ ...PLACED, type: 'Type7' }, 1_000)).toBe(false)
})
