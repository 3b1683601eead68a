import { expect, it } from 'vitest'
import { listNotReached } from '../../../commands/erase/finding.js'
import {
  eraseLetters,
  judgeBySource,
  LetterSources,
  searchLetters,
} from '../../../commands/erase/letters-place.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { dead, group, setUpDeadLetters } from '../shared/consumers/set-up.js'

const letter = (id: string, aggregateId: string) =>
  dead(id, { more: { eventType: 'Paid', eventIndex: 0, eventCount: 1, aggregateType: 'Order', aggregateId } })

/** All letters are in one FIFO group. */
function setUp(owners: readonly string[]) {
  const setup = setUpDeadLetters(group(owners.length).map((id, at) => letter(id, String(owners[at]))))
  const { source, outbox, clock } = setup
  const aggregate = { aggregateType: 'Order', aggregateId: 'ours' }
  const erase = async () => {
    const erasure = {
      clients: source.clients,
      outbox: { ...outbox, environment: { OUTBOX_SOURCE: 'shop' } },
      aggregate,
      options: { undelivered: true } as const,
      clock,
      published: new Map(),
    }
    const target = {
      name: 'Mail',
      consumer: source.consumer,
      patterns: [],
      undeliveredArns: [],
      unsourced: [{ source: ['shop'] }],
      subscription: async () => undefined,
    }
    const read = new LetterSources(erasure).createReader()
    const found = await searchLetters(erasure, target, read, judgeBySource(erasure, target))
    const [erased] = await eraseLetters(erasure, [found], () => false, UNATTENDED)
    return erased && { events: erased.events, gaps: listNotReached(erased) }
  }
  return { ...setup, erase }
}

it.each([0, 10, 25])('erases a whole FIFO group, twice without a gap, while SQS counts %i', async (count) => {
  const { erase, lagCount, stillDead } = setUp([...Array(25).fill('ours'), 'other'])
  lagCount(count)
  expect(await erase()).toEqual({ events: 25, gaps: [] })
  expect(await erase()).toEqual({ events: 0, gaps: [] })
  expect(stillDead()).toEqual(['a26'])
})

it.each([0, 10])('reports that ten letters may hide more, while SQS counts %i', async (count) => {
  const { erase, lagCount } = setUp([...Array(10).fill('other'), 'ours'])
  lagCount(count)
  expect(await erase()).toEqual({ events: 0, gaps: [expect.stringContaining('first ten')] })
})

it('reports a letter in flight that SQS still counts as waiting', async () => {
  const { erase, lagCount, hidden, queued } = setUp(['ours'])
  for (const message of queued) hidden.add(message)
  lagCount(1)
  expect(await erase()).toEqual({ events: 0, gaps: [expect.stringContaining('someone else')] })
})

it.each(['killed', 'done'])('has a gap during a move, and none once the keeper is %s', async (end) => {
  const { erase, keep, hidden, queued, stillDead } = setUp(['ours'])
  queued.forEach(keep)
  for (const message of queued) hidden.add(message)
  expect((await erase())?.gaps).toEqual([expect.stringContaining('Run it again')])
  hidden.clear()
  if (end === 'done') queued.pop()
  expect((await erase())?.gaps).toEqual([])
  expect(stillDead()).toEqual([])
})
