import { describe, expect, it } from 'vitest'
import { verifyReport } from '../../../cli/commands/verify/report.js'
import { describeReason } from '../../../cli/commands/verify/unknown-reasons.js'
import { NO_EVENTS } from '../../../cli/commands/verify/verification.js'
import { printedReplays } from './on-call.js'

const SINCE = '2026-01-01T09:00:00.000Z'
const NOW = '2026-01-01T09:03:00.000Z'

/** Lets `verify` print its report, and returns the replays that the operator then runs. */
function replaysFor(
  earlier: { type: string | null; replay: string | null }[],
  ...reasons: 'inboxChanged'[]
): string[] {
  const consumer = {
    name: 'Fifo',
    error: null,
    counts: { ...NO_EVENTS, earlier: earlier.length, unknown: reasons.length },
    missing: [],
    lostAtLeast: 0,
    unknown: reasons.map((code) => ({
      code,
      reason: describeReason({ code }),
      next: '',
      events: 1,
      eventIds: ['e1'],
    })),
    earlier: earlier.map((group) => ({ ...group, events: 1, first: NOW, last: NOW, examples: [] })),
    withFormerEffects: 0,
  }
  const verification = {
    outbox: 'Chaos',
    since: SINCE,
    until: NOW,
    events: earlier.length + reasons.length,
    missing: 0,
    complete: false,
    stacks: ['Chaos'],
    consumers: [consumer],
    unwanted: [],
    gaps: [],
    errors: [],
  }
  return printedReplays(verifyReport({ verification, reconciled: [], missed: [], unwanted: [] }).lines)
}

describe('after `verify --resend`, the operator', () => {
  it.each(['Paid', null])('runs the printed replay for earlier events of the type %s', (type) => {
    const replay = 'outbox replay --to Fifo'
    expect(replaysFor([{ type, replay }])).toEqual([replay])
  })

  it('replays nothing that a former inbox may have handled', () => {
    expect(replaysFor([{ type: null, replay: null }], 'inboxChanged')).toEqual([])
  })
})
