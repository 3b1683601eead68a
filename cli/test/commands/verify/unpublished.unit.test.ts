import { expect, it } from 'vitest'
import { PARTITION_PREFIX } from '../../../../lib/store/layout.js'
import { newFence } from '../../../../lib/store/row.js'
import { findUnpublishedGaps } from '../../../commands/verify/unpublished.js'

const MINUTE = 60_000
/** The event's ID is a day older than `NOW`. */
const key = { partition: `${PARTITION_PREFIX}Order#1`, sort: '0192f0c4-7c1e-7a3b-8000-000000000001' }
const NOW = 0x0192f0c47c1e + 1_440 * MINUTE

it.each<[name: string, shard: string, dueAgo: number, untilAgo: number, statuses: string[]]>([
  ['has waited for minutes', 'P#here#00', 6, 0, ['pending']],
  ['keeps failing', 'R#here#31', -1, 0, ['pending']],
  ['is dead', 'D#here#00', 1, 0, ['dead']],
  ['is long past its scheduled time', 'S#here#00', 70, 0, ['scheduled']],
  ['is fresh', 'P#here#00', 4, 0, []],
  ['is scheduled', 'S#here#00', -1, 0, []],
  ['waits for a slow sweeper', 'S#here#00', 59, 0, []],
  ['came after the range', 'P#here#00', 6, 7, []],
  ['is published', 'A#here#00', 70, 0, []],
  ["is another Region's", 'P#there#00', 70, 0, []],
])('judges a row that %s, in a small index and a large one', async (_, shard, dueAgo, untilAgo, statuses) => {
  const entries = [{ key, shard, due: newFence(NOW - dueAgo * MINUTE) }]
  for (const all of [entries, undefined]) {
    const gaps = await findUnpublishedGaps(
      {
        all: async () => all,
        page: async (request) => ({ entries: request.shard === shard ? entries : [] }),
      },
      { region: 'here', until: NOW - untilAgo * MINUTE, now: NOW },
    )
    expect(gaps.map((gap) => /--status (\w+)/.exec(gap)?.[1])).toEqual(statuses)
  }
})
