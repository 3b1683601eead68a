import { expect, it } from 'vitest'
import { InboxUse } from '../../../commands/verify/inbox-use.js'

// The first version runs alone from 10 to 20, and the second from 30 on.
const DEPLOYMENTS = [
  { startedAt: 20, endedAt: 30 },
  { startedAt: 0, endedAt: 10 },
]

it.each<[string, [published: number, handled: number][], number[]]>([
  ['no version has recorded anything', [], []],
  ['only the second has', [[31, 32]], [35]],
  ['only the first has, as after a rollback', [[11, 12]], []],
  [
    "the second has handled the first one's dead letter",
    [
      [11, 32],
      [31, 32],
    ],
    [35],
  ],
  [
    'both have',
    [
      [11, 12],
      [31, 32],
    ],
    [15, 25, 35],
  ],
])('knows when the inbox was in use if %s', (_, records, proven) => {
  for (const recordAt of [
    (time: number) => ({ at: new Date(time).toISOString() }),
    (before: number) => ({ before }),
  ]) {
    const use = new InboxUse(DEPLOYMENTS)
    for (const [published, handled] of records) use.note(published, { kind: 'handled', ...recordAt(handled) })
    expect([5, 15, 25, 35].filter((time) => use.isProvenAt(time))).toEqual(proven)
  }
})
