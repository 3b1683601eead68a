import { describe, expect, it } from 'vitest'
import {
  type ConsumerObservations,
  judgeHandlers,
  workLeft,
} from '../../../../scripts/chaos/handlers/checks.js'
import { type ConsumerName, forEachConsumer } from '../../../../scripts/chaos/protocol.js'

const detail = (eventId: string) => `{"id":"${eventId}"}`
const committed = new Map(
  ['a1', 'a2', 'a3', 'b1'].map((id) => [id, { detail: detail(id), aggregate: id.charAt(0), sequence: id }]),
)
const letter = (eventId: string) => ({ eventId, body: `{"detail":${detail(eventId)}}`, reason: 'Rejected' })
const ofA = (...eventIds: string[]) => ({ effects: [eventIds, ['b1']] })

const ALL_WELL: ConsumerObservations = {
  ...ofA('a1', 'a2', 'a3'),
  letters: [],
  doomed: new Set(),
  died: new Set(),
  queued: new Map([...committed.keys()].map((eventId, place) => [eventId, BigInt(place)])),
  failed: 0,
  hung: 0,
  killed: 0,
  moved: 0,
  redriven: 0,
}

function judge(
  consumer: ConsumerName,
  seen: Partial<ConsumerObservations>,
  events = 4,
  stuck: string[] = [],
) {
  const observations = forEachConsumer((name) => (name === consumer ? { ...ALL_WELL, ...seen } : ALL_WELL))
  const { result, faults } = judgeHandlers(committed, observations, events, stuck)
  return { ...result.consumers[consumer], faults }
}

const doomed = new Set(['a2'])
type Case = [string, ConsumerName, Partial<ConsumerObservations>]

describe('the verdict on the handlers', () => {
  it.each<[...Case, object]>([
    ['one effect for each event', 'Standard', {}, { handled: 4, dead: 0, lost: 0 }],
    ['any order in a standard queue', 'Standard', ofA('a3', 'a1', 'a2'), { reordered: 0 }],
    ['a repeated outside effect', 'Outside', ofA('a1', 'a2', 'a2', 'a3'), { handled: 4, repeats: 1 }],
    ['a redriven event that comes late', 'Fifo', { ...ofA('a2', 'a3', 'a1'), died: new Set(['a1']) }, {}],
    ['a doomed dead letter', 'Fifo', { ...ofA('a1', 'a3'), doomed, letters: [letter('a2')] }, { dead: 1 }],
    [
      'dead letters behind a doomed event',
      'Hold',
      { ...ofA('a1'), doomed, letters: [letter('a2'), letter('a3')] },
      { handled: 2, dead: 2 },
    ],
  ])('accepts %s', (_, consumer, seen, result) => {
    expect(judge(consumer, seen)).toMatchObject({ ...result, faults: [] })
  })

  it.each<[...Case, string]>([
    ['a lost event', 'Outside', ofA('a1', 'a3'), 'lost: a2'],
    ['a lost dead letter', 'Standard', { ...ofA('a1', 'a3'), doomed }, 'lost: a2'],
    ['a second effect', 'Standard', ofA('a1', 'a2', 'a3', 'a2'), 'took effect again: a2'],
    ['a swap in a FIFO queue', 'Fifo', ofA('a1', 'a3', 'a2'), 'took effect out of order: a2'],
    [
      'a gap under hold',
      'Hold',
      { ...ofA('a1', 'a3'), doomed, letters: [letter('a2')] },
      'took effect out of order: a3',
    ],
    [
      'a made-up event',
      'Standard',
      ofA('a1', 'a2', 'a3', 'x'),
      'took effect although nobody committed it: x',
    ],
    ['the effect of a failed handler', 'Standard', { doomed }, 'took effect although its handler failed: a2'],
    [
      'a needless dead letter',
      'Standard',
      { ...ofA('a1'), doomed, letters: [letter('a2'), letter('a3')] },
      'stayed dead after the repair and a redrive: a3',
    ],
    [
      'a missing reason',
      'Standard',
      { ...ofA('a1', 'a3'), doomed, letters: [{ ...letter('a2'), reason: undefined }] },
      'died without a reason: a2',
    ],
    [
      'a changed body',
      'Standard',
      { ...ofA('a1', 'a3'), doomed, letters: [{ ...letter('a2'), body: '{}' }] },
      'died with other bytes: a2',
    ],
  ])('reports %s', (_, consumer, seen, fault) => {
    expect(judge(consumer, seen).faults).toEqual([`${consumer}: 1 event ${fault}`])
  })

  const LEFT = "Work was left after 900 min of the cloud's time. Messages: Standard 0, Fifo 0, Hold"
  it.each([
    ['accepts a queue that empties late', 890, 0, []],
    ['reports a queue that does not empty', 901, 0, [`${LEFT} 3, Outside 0`]],
    ['reports a row that stays pending', 0, 901, [`${LEFT} 0, Outside 0`]],
  ])('%s', async (_, queuedUntil, pendingUntil, faults) => {
    let now = 0
    const stuck = await workLeft({
      pass: async (minutes) => {
        now += minutes
      },
      depth: async (name) => (name === 'Hold' && now < queuedUntil ? 3 : 0),
      seesPendingRow: async () => now < pendingUntil,
    })
    expect(judge('Standard', {}, 4, stuck).faults).toEqual(faults)
  })

  it('reports a run that committed too few events', () => {
    expect(judge('Standard', {}, 5).faults).toEqual(['Expected 5 events committed for the handlers, got 4'])
  })
})
