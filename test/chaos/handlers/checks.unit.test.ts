import { describe, expect, it } from 'vitest'
import { byHandler, type HandlerName } from '../protocol.js'
import { type ConsumerObservations, checkHandlers, waitForEmptyQueues } from './checks.js'

const detail = (eventId: string) => `{"id":"${eventId}"}`
const committed = new Map(
  ['a1', 'a2', 'a3', 'b1'].map((id) => [id, { detail: detail(id), aggregate: id.charAt(0), sequence: id }]),
)
const letter = (eventId: string) => ({ eventId, body: `{"detail":${detail(eventId)}}`, reason: 'Rejected' })
const effectsOfA = (...eventIds: string[]) => ({ effects: [eventIds, ['b1']] })

const HEALTHY_CONSUMER: ConsumerObservations = {
  ...effectsOfA('a1', 'a2', 'a3'),
  letters: [],
  alwaysFailing: new Set(),
  died: new Set(),
  queued: new Map([...committed.keys()].map((eventId, place) => [eventId, BigInt(place)])),
  failed: 0,
  hung: 0,
  killed: 0,
  moved: 0,
  redriven: 0,
}

function check(
  consumer: HandlerName,
  observed: Partial<ConsumerObservations>,
  events = 4,
  stuck: string[] = [],
) {
  const observations = byHandler((name) =>
    name === consumer ? { ...HEALTHY_CONSUMER, ...observed } : HEALTHY_CONSUMER,
  )
  const charges = [...committed.keys()].map((order) => ({ order, chargeId: `charge-${order}` }))
  const { result, problems } = checkHandlers(
    committed,
    observations,
    { charges, events: charges },
    events,
    stuck,
  )
  return { ...result.consumers[consumer], problems }
}

const alwaysFailing = new Set(['a2'])
type Case = [string, HandlerName, Partial<ConsumerObservations>]

describe('checkHandlers', () => {
  it.each<[...Case, object]>([
    ['one effect for each event', 'Standard', {}, { handled: 4, dead: 0, lost: 0 }],
    ['any order in a standard queue', 'Standard', effectsOfA('a3', 'a1', 'a2'), { reordered: 0 }],
    ['a repeated outside effect', 'Outside', effectsOfA('a1', 'a2', 'a2', 'a3'), { handled: 4, repeats: 1 }],
    [
      'a redriven event that comes late',
      'Fifo',
      { ...effectsOfA('a2', 'a3', 'a1'), died: new Set(['a1']) },
      {},
    ],
    [
      'a dead letter of an event that always fails',
      'Fifo',
      { ...effectsOfA('a1', 'a3'), alwaysFailing, letters: [letter('a2')] },
      { dead: 1 },
    ],
    [
      'dead letters that are held behind an event that always fails',
      'Hold',
      { ...effectsOfA('a1'), alwaysFailing, letters: [letter('a2'), letter('a3')] },
      { handled: 2, dead: 2 },
    ],
  ])('accepts %s', (_, consumer, observed, result) => {
    expect(check(consumer, observed)).toMatchObject({ ...result, problems: [] })
  })

  it.each<[...Case, string]>([
    ['a lost event', 'Outside', effectsOfA('a1', 'a3'), 'lost: a2'],
    ['a lost dead letter', 'Standard', { ...effectsOfA('a1', 'a3'), alwaysFailing }, 'lost: a2'],
    ['a second effect', 'Standard', effectsOfA('a1', 'a2', 'a3', 'a2'), 'took effect again: a2'],
    ['a swap in a FIFO queue', 'Fifo', effectsOfA('a1', 'a3', 'a2'), 'took effect out of order: a2'],
    [
      'a gap under hold',
      'Hold',
      { ...effectsOfA('a1', 'a3'), alwaysFailing, letters: [letter('a2')] },
      'took effect out of order: a3',
    ],
    [
      'a made-up event',
      'Standard',
      effectsOfA('a1', 'a2', 'a3', 'x'),
      'took effect without being committed: x',
    ],
    [
      'the effect of a failed handler',
      'Standard',
      { alwaysFailing },
      'took effect although its handler failed: a2',
    ],
    [
      'a dead letter of an event that could have succeeded',
      'Standard',
      { ...effectsOfA('a1'), alwaysFailing, letters: [letter('a2'), letter('a3')] },
      'stayed dead after the repair and a redrive: a3 (Rejected)',
    ],
    [
      'a dead letter without a reason',
      'Standard',
      { ...effectsOfA('a1', 'a3'), alwaysFailing, letters: [{ ...letter('a2'), reason: undefined }] },
      'died without a reason: a2',
    ],
    [
      'a dead letter whose body changed',
      'Standard',
      { ...effectsOfA('a1', 'a3'), alwaysFailing, letters: [{ ...letter('a2'), body: '{}' }] },
      'became a dead letter with changed content: a2',
    ],
  ])('reports %s', (_, consumer, observed, problem) => {
    expect(check(consumer, observed).problems).toEqual([`${consumer}: 1 event ${problem}`])
  })

  const LEFT = "Work was left after 900 min of the cloud's time. Messages: Standard 0, Fifo 0, Hold"
  it.each([
    ['accepts a queue that empties late', 890, 0, []],
    ['reports a queue that does not empty', 901, 0, [`${LEFT} 3, Outside 0, Payments 0`]],
    ['reports a row that stays pending', 0, 901, [`${LEFT} 0, Outside 0, Payments 0`]],
  ])('%s', async (_, queuedUntil, pendingUntil, problems) => {
    let now = 0
    const stuck = await waitForEmptyQueues({
      advance: async (minutes) => {
        now += minutes
      },
      depth: async (name) => (name === 'Hold' && now < queuedUntil ? 3 : 0),
      hasPendingRow: async () => now < pendingUntil,
    })
    expect(check('Standard', {}, 4, stuck).problems).toEqual(problems)
  })

  it('reports a run that committed too few events', () => {
    expect(check('Standard', {}, 5).problems).toEqual(['Expected 5 events committed for the handlers, got 4'])
  })
})
