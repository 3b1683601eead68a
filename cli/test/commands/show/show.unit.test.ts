import { describe, expect, it } from 'vitest'
import type { SelectedRow } from '../../../commands/shared/rows/row-summary.js'
import { nextActor } from '../../../commands/show/show.js'

const DUE = '2026-03-01T12:00:00.000Z#0badcafe'
const AT = '2026-03-01T12:00:00.000Z'

function next(
  row: Partial<SelectedRow>,
  more: { readonly claims?: number; readonly expiresAt?: number } = {},
  environment: Readonly<Record<string, string>> = { OUTBOX_GRACE_SECONDS: '900' },
) {
  return nextActor(
    {
      key: { partition: 'OUTBOX#Order#1', sort: 'e' },
      identity: { aggregateType: 'Order', aggregateId: '1', eventId: 'e' },
      status: 'PENDING',
      attempts: 0,
      due: DUE,
      ...row,
    },
    {
      outbox: {
        name: 'outbox',
        tableName: 'table',
        keys: { partitionKey: 'pk' },
        ttlAttribute: 'expiresAt',
        environment,
      },
      region: 'us-east-1',
      claims: 0,
      ...more,
    },
  )
}

describe('nextActor', () => {
  it.each([
    ['P#us-east-1#00', 'the relay; otherwise the sweeper takes over', '2026-03-01T12:15:00.000Z'],
    ['S#us-east-1#00', 'the sweeper, when it is due', AT],
    ['R#us-east-1#00', 'the sweeper, when it is due', AT],
    ['R#eu-west-1#00', 'the sweeper of eu-west-1, when it is due', AT],
    ['N#us-east-1#00', 'the sweeper: it sends the notice to the dead-letter queue', null],
    ['D#us-east-1#00', 'you: fix the cause, then run outbox redrive e', null],
    ['A#us-east-1#00', 'the sweeper: it archives the row', AT],
    ['X#us-east-1#00', 'stuck: someone edited the row; see `outbox doctor`', null],
  ])('says who acts next on a row in %s', (shard, who, at) => {
    expect(next({ shard })).toEqual({ who, at })
  })

  it('reports an open claim, and gives no time if the grace period or due time is unknown', () => {
    expect(next({ shard: 'R#us-east-1#00' }, { claims: 2 }).who).toBe(
      'the sweeper: claimed 2 times without a result, leased until',
    )
    expect(next({ shard: 'P#us-east-1#00' }, {}, {}).at).toBeNull()
    expect(next({ shard: 'S#us-east-1#00', due: 'broken' }).at).toBeNull()
  })

  it('explains a row that is not in the index', () => {
    const status = 'PUBLISHED'
    expect(next({ status }, { expiresAt: Date.parse(AT) })).toEqual({
      who: 'nothing to do; the row expires at',
      at: AT,
    })
    expect(next({ status }).who).toBe('nothing to do; the row never expires')
    expect(next({}).who).toBe('stuck: the row is not in the index; see `outbox doctor`')
  })
})
