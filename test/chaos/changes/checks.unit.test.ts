import { describe, expect, it } from 'vitest'
import { byConsumer } from '../protocol.js'
import { type Alarm, type Ending, Judge, type Place, type Signs, verdictOf, type Waiting } from './checks.js'

const BUS: Place = { kind: 'bus', consumerName: 'Fifo' }
const QUEUE: Place = { kind: 'queue', consumerName: 'Fifo' }
const DEAD: Place = { kind: 'dead letters', consumerName: 'Fifo' }
const LEFTOVER: Place = { kind: 'leftover', resource: 'Chaos-Queue-A' }

const STALLED: Alarm = { section: 'consumer-stalled', consumerName: 'Fifo' }
const SILENCE: Signs = { ringing: [], doctor: { code: 0, problems: [] } }

const waitingIn = (place: Place, minutes: number): Waiting => ({
  consumer: 'Fifo',
  eventId: 'e1',
  place,
  minutes,
})

describe('the verdict on an unhandled event', () => {
  it.each<[Place, number, Alarm]>([
    [{ kind: 'table' }, 30, { section: 'no-heartbeat' }],
    [BUS, 30, STALLED],
    [QUEUE, 60, STALLED],
    [DEAD, 20, { section: 'consumer-dead-letters', consumerName: 'Fifo' }],
  ])('in %j needs an alarm after %i minutes', (place, minutes, alarm) => {
    expect(verdictOf(waitingIn(place, minutes - 1), SILENCE)).toBe('on its way')
    expect(verdictOf(waitingIn(place, minutes), SILENCE)).toBe('unnoticed')
    expect(verdictOf(waitingIn(place, minutes), { ringing: [alarm] })).toBe('alarm')
  })

  it.each<[string, Place, Alarm]>([
    ["another consumer's alarm", QUEUE, { ...STALLED, consumerName: 'Hold' }],
    ["the outbox's alarm", QUEUE, { section: 'no-heartbeat' }],
    ['an alarm about another place', DEAD, STALLED],
    ['an alarm, if the stack no longer has the queue', LEFTOVER, STALLED],
    ["the outbox's alarm, once the bus has the event", BUS, { section: 'no-heartbeat' }],
  ])('does not count %s', (_, place, alarm) => {
    expect(verdictOf(waitingIn(place, 60), { ringing: [alarm] })).toBe('unnoticed')
  })

  it('does not let doctor replace an alarm', () => {
    const doctor = { code: 1, problems: ['Fifo is stopped'] }
    expect(verdictOf(waitingIn(QUEUE, 60), { ringing: [], doctor })).toBe('unnoticed')
  })

  it.each([
    [1, '2 messages are in Chaos-Queue-A.', 'doctor'],
    [1, 'run `outbox recover Fifo --from Chaos-Queue-A`', 'doctor'],
    [0, '2 messages are in Chaos-Queue-A', 'unnoticed'],
    [1, '2 messages are in Chaos-Queue-A.fifo', 'unnoticed'],
    [1, 'Fifo has 2 dead letters', 'unnoticed'],
  ])('in a leftover, when doctor exits %i with "%s", is %s at once', (code, problem, verdict) => {
    expect(verdictOf(waitingIn(LEFTOVER, 0), { ringing: [], doctor: { code, problems: [problem] } })).toBe(
      verdict,
    )
  })
})

describe('the report on changes', () => {
  const runs = (...names: string[]) => names.map((consumerName) => ({ eventId: 'e1', consumerName }))
  const ending: Ending = {
    committed: 1,
    deployments: 1,
    switchOffs: 1,
    fixes: 1,
    waiting: [],
    effects: byConsumer((name) => runs(name)),
    findings: [],
  }

  it('has no problem if an alarm led to an event that was then handled', () => {
    const judge = new Judge()
    for (const minutes of [50, 60, 70]) judge.judge([waitingIn(QUEUE, minutes)], { ringing: [STALLED] })
    expect(judge.report(ending, 1)).toMatchObject({ result: { byAlarm: 1, unnoticed: 0 }, problems: [] })
  })

  it('fails if the alarm was off at any moment after the promised time', () => {
    const judge = new Judge()
    for (const ringing of [[STALLED], [], [STALLED]]) judge.judge([waitingIn(QUEUE, 70)], { ringing })
    expect(judge.report(ending, 1).problems).toEqual([
      '1 event for Fifo waited unnoticed in the queue of Fifo: e1',
    ])
  })

  describe('after a deployment that renamed a consumer', () => {
    /** Each list has the names under which the event ran at that time. */
    function report(before: string[], during: string[], later: string[], others = {}) {
      const effects = (...names: string[]) => ({ ...ending.effects, Standard: runs(...names) })
      const judge = new Judge()
      judge.deployed(effects(...before), effects(...before, ...during))
      return judge.report(
        { ...ending, effects: { ...effects(...before, ...during, ...later), ...others } },
        1,
      )
    }

    it('allows an event that ran once under each name during it', () => {
      expect(report([], ['Old', 'New'], [])).toMatchObject({
        result: { underBothNames: 1, repeats: 0 },
        problems: [],
      })
    })

    it.each<[string, ...Parameters<typeof report>]>([
      ['twice under one name', [], ['New', 'New'], []],
      ['under the new name once the inbox could be copied', [], ['Old'], ['New']],
      ['under the former name before it', ['Old'], ['New'], []],
      ['a third time during it', [], ['Old', 'New', 'New'], []],
      ['a third time later', [], ['Old', 'New'], ['New']],
      ['twice in another consumer too', [], ['Old', 'New'], [], { Fifo: runs('Fifo', 'Fifo') }],
    ])('fails for an event that ran %s', (_, ...history) => {
      expect(report(...history)).toMatchObject({
        result: { repeats: 1 },
        problems: [expect.stringContaining('e1')],
      })
    })
  })

  it('fails for a false alarm, an unhandled event, a second effect and a problem that stays', () => {
    const judge = new Judge()
    judge.blame([STALLED], 'in a healthy hour')
    const effects = { ...ending.effects, Outside: runs('Outside', 'Outside') }
    const findings = ['Fifo is stopped']
    expect(
      judge.report({ ...ending, waiting: [waitingIn(LEFTOVER, 0)], effects, findings }, 2),
    ).toMatchObject({
      result: { falseAlarms: 1, unhandled: 1, repeats: 1 },
      problems: [
        'The alarm consumer-stalled of Fifo rang in a healthy hour',
        '1 event for Fifo stayed unhandled in the leftover Chaos-Queue-A: e1',
        '1 event took effect again in Outside: e1',
        'doctor still finds a problem: Fifo is stopped',
        'Expected 2 events committed for the changes, got 1',
      ],
    })
  })
})
