import { expect, it, vi } from 'vitest'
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
])('knows when the inbox was in use if %s', async (_, records, proven) => {
  for (const recordAt of [
    (time: number) => ({ at: new Date(time).toISOString() }),
    (before: number) => ({ before }),
  ]) {
    const use = new InboxUse(DEPLOYMENTS, async () => true)
    for (const [published, handled] of records) use.note(published, { kind: 'handled', ...recordAt(handled) })
    const since = await use.provenSince(5)
    expect([5, 15, 25, 35].filter((time) => time >= since)).toEqual(proven)
  }
})

it('trusts a version without a record if no other code can have handled a message then', async () => {
  expect(await new InboxUse(DEPLOYMENTS, async () => false).provenSince(15)).toBe(10)
  expect(await new InboxUse(DEPLOYMENTS, async ({ to }) => to === 20).provenSince(15)).toBe(30)
})

it('asks only about the time since the oldest event, and only for versions without a record', async () => {
  const mayHaveBypassed = vi.fn(async () => false)
  const use = new InboxUse([{ startedAt: 40, endedAt: 50 }, ...DEPLOYMENTS], mayHaveBypassed)
  use.note(51, { kind: 'handled', before: 52 })
  await use.provenSince(35)
  expect(mayHaveBypassed.mock.calls).toEqual([[{ from: 35, to: 40 }]])
})
