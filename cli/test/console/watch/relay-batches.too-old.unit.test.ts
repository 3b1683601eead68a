import { GetEventSourceMappingCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import type { SelectedRow } from '../../../commands/shared/rows/row-summary.js'
import { leftToSweeper } from '../../../console/actions/console-actions.js'
import { relayRecordAge, tooOld } from '../../../console/watch/relay-batches.js'
import type { WatchedOutbox } from '../../../console/watch/watched-outbox.js'
import { OpenRows } from '../../../console/watch/watched-rows.js'

const HOUR = 3_600_000

function row(owner: string, writtenAt: number): SelectedRow {
  const identity = { aggregateType: 'Order', aggregateId: '1', eventId: `${owner}${writtenAt}` }
  const key = { partition: 'OUTBOX#Order#1', sort: identity.eventId }
  const due = newFence(writtenAt)
  return { key, identity, status: 'PENDING', shard: `${owner}#us-east-1#01`, due, attempts: 0 }
}

it('counts the rows of the relay whose stream records Lambda has dropped as too old', () => {
  const rows = new OpenRows()
  for (const [owner, writtenAt] of [
    ['P', HOUR - 1],
    ['P', HOUR + 1],
    ['R', 0],
    ['S', 0],
  ] as const)
    rows.set(row(owner, writtenAt), true)
  expect(rows.counts(tooOld(HOUR, 2 * HOUR))).toMatchObject({ pending: 3, retrying: 1, tooOld: 1 })
})

it.each([
  [3_600, HOUR],
  [-1, 24 * HOUR],
])('reads a maximum record age of %i s as %i ms', async (seconds, expected) => {
  const lambda = new LambdaClient({ region: 'us-east-1' })
  mockClient(lambda).on(GetEventSourceMappingCommand).resolves({ MaximumRecordAgeInSeconds: seconds })
  expect(await relayRecordAge({ lambda }, { relayMappingId: 'id' })).toBe(expected)
})

it.each([
  [0, undefined],
  [1, '1 event is too old for the relay: the sweeper sends it 1 h 15 min after its commit.'],
  [2, '2 events are too old for the relay: the sweeper sends them 1 h 15 min after their commit.'],
])('describes %i events that are too old for the relay after an outage', (count, expected) => {
  const outbox = { environment: { OUTBOX_GRACE_SECONDS: '4500' } }
  const watched = { outbox, state: () => ({ table: { tooOld: count } }) }
  expect(leftToSweeper(watched as unknown as WatchedOutbox)).toBe(expected)
})
