import { describe, expect, it } from 'vitest'
import { byConsumer } from '../protocol.js'
import type { Shapes } from './consumers.js'
import { Debts } from './debts.js'

const ALL: Shapes = byConsumer(() => ({}))
const REMOVED: Shapes = { ...ALL, Fifo: { isRemoved: true } }

const MOMENTS = ['before', 'removing', 'removed', 'adding', 'added'] as const
type Moment = (typeof MOMENTS)[number]

/** Removes `Fifo` and adds it again, while one event is committed and published. */
function setUp(committed: Moment, published: Moment): Debts {
  const debts = new Debts()
  const steps: Record<Moment, () => void> = {
    before: () => debts.deployed(ALL),
    removing: () => debts.deploying(REMOVED),
    removed: () => debts.deployed(REMOVED),
    adding: () => debts.deploying(ALL),
    added: () => debts.deployed(ALL),
  }
  for (const moment of MOMENTS) {
    steps[moment]()
    if (moment === committed || moment === published) debts.note('e1')
  }
  return debts
}

describe('a consumer that is removed and added again', () => {
  it.each<[string, Moment, Moment]>([
    ['is published as soon as its deployment has ended', 'added', 'added'],
    ['waited in the table until its deployment had ended', 'removed', 'added'],
    ['was committed before its removal began', 'before', 'removed'],
  ])('is owed an event that %s', (_, committed, published) => {
    expect(setUp(committed, published).isOwed('e1', 'Fifo')).toBe(true)
  })

  it.each<[string, Moment]>([
    ['it is being removed', 'removing'],
    ['it is gone', 'removed'],
    ['it is being added', 'adding'],
  ])('is the only one that is not owed an event that is published while %s', (_, moment) => {
    const debts = setUp(moment, moment)
    expect([debts.isOwed('e1', 'Fifo'), debts.isOwed('e1', 'Hold')]).toEqual([false, true])
  })
})
