import { describe, expect, it } from 'vitest'
import type { EffectRecord } from '../../../lib/consumer/inbox/effect-records.js'
import { reasonOf } from '../../../lib/consumer/message/handler-errors.js'
import { decideStart, type Lookup } from '../../../lib/consumer/settle/decide-start.js'

const HOUR = 3_600
const SCHEDULE = {
  giveUpSeconds: HOUR,
  baseSeconds: 10,
  capSeconds: 900,
  retentionSeconds: 300 * HOUR,
  maxReceiveCount: 31,
}
/** The receive after which the nine followers of a FIFO message could use up theirs. */
const BLOCKING = 22

const crashed = (lateTries: number): Lookup => ({ kind: 'read', isDue: true, state: { lateTries } })

const found = (effect: EffectRecord): Lookup => ({ kind: 'read', isDue: true, effect })
/** The record of an unfinished effect, whose first try was that many seconds ago. */
const triedBefore = (seconds: number) =>
  found({ status: 'INPROGRESS', firstTriedAt: (24 * HOUR - seconds) * 1000 })
const UNREAD: Lookup = { kind: 'failed', error: new RangeError() }

interface Case extends Partial<Parameters<typeof decideStart>[2]> {
  readonly attempt?: number
  readonly failingFor?: number
  /** @default - a day */
  readonly receivedFor?: number
  /** @default - `receivedFor` */
  readonly sentFor?: number
}

function decide({
  attempt = 5,
  failingFor = 0,
  receivedFor = 24 * HOUR,
  sentFor = receivedFor,
  ...facts
}: Case): string {
  const firstReceivedAt = (24 * HOUR - receivedFor) * 1000
  const age = { firstReceivedAt, secondsSinceFirstReceive: receivedFor, secondsSinceSent: sentFor }
  const start = decideStart(
    SCHEDULE,
    { ...age, attempt, number: 2, secondsSinceFirstTry: failingFor },
    { lookup: crashed(0), leadsGroup: false, waitsForTurns: false, hasOutsideEffects: true, ...facts },
  )
  if (typeof start === 'string') return start
  return start.kind === 'notStarted' ? start.reason : reasonOf(start.error)
}

it.each([false, true])(
  'a redriven message has `giveUpAfter` and 15 minutes to come (rate limit: %s)',
  (waitsForTurns) => {
    const redriven = { attempt: 1, receivedFor: 0, lookup: triedBefore(20 * HOUR), waitsForTurns }
    expect(decide({ ...redriven, sentFor: HOUR + 900 })).toBe('prepareAndRun')
    expect(decide({ ...redriven, sentFor: HOUR + 901 })).toBe('RetryTooLate')
  },
)

describe('without a rate limit', () => {
  it.each<[string, Case, string]>([
    ['four crashes', { lookup: crashed(4) }, 'prepareAndRun'],
    ['five crashes', { lookup: crashed(5) }, 'NoTriesLeft'],
    ['an event that is not due', { lookup: { kind: 'read', isDue: false, state: { lateTries: 5 } } }, 'run'],
    ['a failed read', { lookup: UNREAD, receivedFor: HOUR + 900 }, 'prepareAndRun'],
    ['a failed read when the retry may be too late', { lookup: UNREAD }, 'inboxUnread'],
    ['such a read without outside effects', { lookup: UNREAD, hasOutsideEffects: false }, 'prepareAndRun'],
    ['no time for a read', { lookup: { kind: 'noTime' } }, 'run'],
    ['a message that blocks its FIFO group', { leadsGroup: true, attempt: BLOCKING }, 'NoTriesLeft'],
    ['a former follower', { leadsGroup: true, attempt: BLOCKING + 1 }, 'prepareAndRun'],
    [
      'a retry 15 minutes after `giveUpAfter`',
      { lookup: triedBefore(0), receivedFor: HOUR + 900, failingFor: HOUR + 900 },
      'prepareAndRun',
    ],
    [
      'a later retry',
      { lookup: triedBefore(0), receivedFor: HOUR + 901, failingFor: HOUR + 901 },
      'RetryTooLate',
    ],
    [
      'a timely retry after a backlog',
      { lookup: triedBefore(10), receivedFor: 10, failingFor: 10, sentFor: 20 * HOUR },
      'prepareAndRun',
    ],
    ['a very late first try', { failingFor: 24 * HOUR }, 'prepareAndRun'],
    ['a very late duplicate', { lookup: found({ status: 'COMPLETED' }) }, 'prepareAndRun'],
  ])('%s: %j leads to %s', (_, facts, expected) => {
    expect(decide(facts)).toBe(expected)
  })
})

describe('with a rate limit', () => {
  const blocking = { leadsGroup: true, attempt: BLOCKING }

  it.each<[string, Case, string]>([
    ['a failed read', { lookup: UNREAD }, 'limitFailed'],
    ['no time for a read', { lookup: { kind: 'noTime' } }, 'noTime'],
    ['a retry 15 minutes after `giveUpAfter`', { failingFor: HOUR + 900 }, 'prepareAndRun'],
    ['a later retry', { failingFor: HOUR + 901 }, 'RetryTooLate'],
    ['a recent crash after a long wait', { lookup: triedBefore(HOUR + 900) }, 'prepareAndRun'],
    ['an earlier crash', { lookup: triedBefore(HOUR + 901) }, 'RetryTooLate'],
    [
      'a very late duplicate',
      { lookup: found({ status: 'COMPLETED' }), failingFor: 20 * HOUR },
      'prepareAndRun',
    ],
    ["a later retry with 'repeatable'", { failingFor: 20 * HOUR, hasOutsideEffects: false }, 'prepareAndRun'],
    [
      'a FIFO message that two crashes have hit while it waited',
      { ...blocking, lookup: crashed(2) },
      'prepareAndRun',
    ],
    ['five crashes of a FIFO message', { ...blocking, lookup: crashed(5) }, 'NoTriesLeft'],
    [
      'a fifth crash at a later receive',
      { ...blocking, attempt: BLOCKING + 3, lookup: crashed(5) },
      'NoTriesLeft',
    ],
    ['five crashes with receives to spare', { leadsGroup: true, lookup: crashed(5) }, 'prepareAndRun'],
  ])('%s: %j leads to %s', (_, facts, expected) => {
    expect(decide({ ...facts, waitsForTurns: true })).toBe(expected)
  })
})
