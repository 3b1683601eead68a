import { randomBytes, randomUUID } from 'node:crypto'
import { expect, it } from 'vitest'
import type { CheckedConsumer } from '../../commands/verify/checked-consumers.js'
import type { ClassifiedEvent } from '../../commands/verify/consumer-snapshot.js'
import { UNKNOWN_REASONS } from '../../commands/verify/unknown-reasons.js'
import { OpenEvents } from '../../verifier/open-events.js'

const END = 1_000_000

const consumer = (name: string, settings: object = {}, periods: object[] = []) =>
  ({ consumer: { name, inbox: {}, ...settings }, subscription: { periods } }) as unknown as CheckedConsumer
const MAIL = consumer('Mail')

const event = (publishedAt: number, aggregateId: string = randomUUID()) => ({
  aggregateType: 'Order',
  aggregateId,
  eventId: randomUUID(),
  publishedAt,
})

function result(kind: string, of = event(1), expectation: object = { kind: 'expected' }) {
  const verdict = kind in UNKNOWN_REASONS ? { kind: 'unknown', reason: { code: kind } } : { kind }
  return { event: of, expectation, verdict } as ClassifiedEvent
}

it.each([
  ...['outstanding', 'otherReader'].map((kind) => [kind, [['Mail']]] as const),
  ...['dead', 'held', 'queued', 'paused', 'deploying', 'noRecords'].map((kind) => [kind, [[]]] as const),
  ...['handled', 'dropped', 'skipped', 'earlier', 'noInbox', 'handlersUnknown'].map(
    (kind) => [kind, []] as const,
  ),
])('leaves the next run these losses for an event that is %s: %j', (kind, missedBy) => {
  const open = new OpenEvents([])
  open.addResult(MAIL, result(kind))
  expect(open.toCheckpoint(END).open.map((one) => one.missedBy)).toEqual(missedBy)
})

it('settles a dead letter whose loss no run could prove', () => {
  const open = new OpenEvents([])
  open.addResult(consumer('Cache', { inbox: undefined }), result('dead'))
  open.addResult(MAIL, result('dead', event(2), { kind: 'maybe', reason: 'handlersUnknown' }))
  expect(open.toCheckpoint(END).open).toEqual([])
})

it.each([
  ...[...Object.keys(UNKNOWN_REASONS), 'earlier'].map((kind) => [kind, ['Mail']] as const),
  ...['handled', 'dead', 'dropped', 'skipped', 'noHandler'].map((kind) => [kind, []] as const),
])('when a missing event is %s later, these consumers miss it: %j', (kind, missedBy) => {
  const lost = event(1)
  const open = new OpenEvents([{ ...lost, openFor: ['Mail'], missedBy: ['Mail'] }])
  open.addResult(MAIL, result(kind, lost))
  open.addResult(consumer('Shipping'), result('queued', lost))
  expect(open.toCheckpoint(END).open).toMatchObject([{ ...lost, missedBy }])
})

it('keeps an event missing when its consumer is renamed', () => {
  const lost = event(1)
  const open = new OpenEvents([{ ...lost, openFor: ['Mail'], missedBy: ['Mail'] }])
  open.addResult(consumer('Post', {}, [{ name: 'Mail' }]), result('inboxChanged', lost))
  open.carryOver({ ...lost, openFor: ['Mail'], missedBy: ['Mail'] }, () => true)
  expect(open.earlierLosses).toMatchObject([{ consumer: 'Post' }])
})

it('keeps an event that its consumer no longer wants, because a later release may want it again', () => {
  const lost = { ...event(1), openFor: ['Mail'], missedBy: ['Mail'] }
  const open = new OpenEvents([lost])
  open.addResult(consumer('Shipping'), result('handled', lost))
  open.carryOver(lost, () => false)
  expect(open.toCheckpoint(END).open).toEqual([{ ...lost, openFor: [] }])
  expect(open.earlierLosses).toEqual([])
})

it('counts an unwanted loss again when its consumer wants it, but not because a run could not read', () => {
  const lost = { ...event(1), openFor: ['Mail'], missedBy: ['Mail'] }
  let open = new OpenEvents([lost])
  open.carryOver(lost, () => false)

  const unwanted = open.toCheckpoint(END).open
  open = new OpenEvents(unwanted)
  for (const one of unwanted) open.carryOver(one, () => true)
  expect(open.earlierLosses).toEqual([])

  open = new OpenEvents(open.toCheckpoint(END).open)
  open.addResult(MAIL, result('queued', lost))
  expect(open.earlierLosses).toMatchObject([{ consumer: 'Mail' }])
})

it('gives up a loss once its consumer has no inbox that could show a repair', () => {
  const lost = { ...event(1), openFor: ['Mail'], missedBy: ['Mail'] }
  const open = new OpenEvents([lost])
  open.addResult(consumer('Mail', { inbox: undefined }), result('noInbox', lost))
  open.carryOver(lost, () => false)
  expect(open.toCheckpoint(END).open).toEqual([])
})

it('holds 5,000 events, however many consumers wait for them', () => {
  const open = new OpenEvents([])
  for (let at = 0; at < 5_000; at += 1) {
    const waiting = result('queued', event(at))
    for (const name of ['Mail', 'Shipping']) open.addResult(consumer(name), waiting)
  }
  expect(open.toCheckpoint(END)).toMatchObject({ until: END, open: { length: 5_000 } })
})

it('stops at the first open event that does not fit, and still keeps a later loss', () => {
  const open = new OpenEvents([])
  open.addResult(consumer('Shipping'), result('outstanding', event(90_000)))
  for (let at = 30_000; at > 0; at -= 1) open.addResult(MAIL, result('paused', event(at)))
  const { until, open: stored } = open.toCheckpoint(END)
  expect(until).toBe(5_000)
  expect(stored.filter(({ publishedAt }) => publishedAt < until)).toHaveLength(4_999)
  expect(stored.filter(({ missedBy }) => missedBy.length > 0)).toMatchObject([{ publishedAt: 90_000 }])
})

it('does not go back to an old dead letter because a large loss needs its place', () => {
  const open = new OpenEvents([])
  open.addResult(MAIL, result('dead', event(1)))
  for (let at = 90_001; at <= 96_000; at += 1) open.addResult(MAIL, result('outstanding', event(at)))
  expect(open.toCheckpoint(END)).toMatchObject({ until: 95_000, open: { length: 5_000 } })
})

it('stops sooner if the IDs are too long for one item', () => {
  const open = new OpenEvents([])
  for (let at = 0; at < 1_000; at += 1)
    open.addResult(MAIL, result('queued', event(at, randomBytes(450).toString('hex'))))
  const { until, open: stored } = open.toCheckpoint(END)
  expect(until).toBeLessThan(850)
  expect(stored).toHaveLength(until)
})

it('is not held back by events that old code handled without a record', () => {
  const open = new OpenEvents([])
  for (let at = 1; at <= 6_000; at += 1) open.addResult(MAIL, result('noRecords', event(at)))
  open.addResult(consumer('Shipping'), result('queued', event(0, 'waiting')))
  const { until, open: stored } = open.toCheckpoint(END)
  expect(until).toBe(END)
  expect(stored.map(({ aggregateId }) => aggregateId)).toContain('waiting')
})
