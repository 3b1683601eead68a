import { describe, expect, it } from 'vitest'
import { NO_PROGRESS, type ReplayRecord } from '../../replay/replay-plan.js'
import { assertResumable } from '../../replay/replay-records.js'

const NOW = Date.parse('2026-11-30T12:00:00.000Z')
const SINCE = '2026-11-30T09:00:00.000Z'

describe('assertResumable', () => {
  const record = (state: ReplayRecord['state'], updatedAt: string): ReplayRecord => ({
    id: 'r1',
    outbox: 'shop',
    by: 'arn:aws:iam::1:user/ada',
    startedAt: updatedAt,
    updatedAt,
    state,
    run: 'x',
    plan: { from: 'archive', filters: {}, eventBusArn: 'arn', skipMalformed: false },
    progress: NO_PROGRESS,
    failedEvents: [],
  })

  it.each([
    ['interrupted', '2026-11-30T11:59:59.000Z'],
    ['failed', '2026-11-30T11:59:59.000Z'],
    ['running', '2026-11-30T11:59:00.000Z'],
  ] as const)('accepts a replay that has been %s since %s', (state, updatedAt) => {
    expect(() => assertResumable(record(state, updatedAt), NOW)).not.toThrow()
  })

  it('rejects a replay that is done or still running', () => {
    expect(() => assertResumable(record('done', SINCE), NOW)).toThrow(`Replay r1 finished at ${SINCE}`)
    expect(() => assertResumable(record('running', '2026-11-30T11:59:30.000Z'), NOW)).toThrow(
      'Replay r1 is running: arn:aws:iam::1:user/ada saved its position at 2026-11-30T11:59:30.000Z. If that process is gone, resume in 30 s',
    )
  })
})
