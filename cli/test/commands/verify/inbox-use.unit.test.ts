import { expect, it, vi } from 'vitest'
import { InboxUse } from '../../../commands/verify/inbox-use.js'

// The first version runs alone from 10 to 20, and the second from 30 on.
const DEPLOYMENTS = [
  { startedAt: 20, endedAt: 30 },
  { startedAt: 0, endedAt: 10 },
]

function signs(hasUnreported: (span: { from: number; to: number }) => boolean, hasReports = true) {
  return {
    mayBypass: false,
    readQueueMetrics: async (span: { from: number; to: number }) => ({
      hasReports,
      hasUnreported: hasUnreported(span),
    }),
  }
}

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
    const use = new InboxUse(DEPLOYMENTS, { ...signs(() => false), mayBypass: true })
    for (const [published, handled] of records)
      use.addRecord(published, { kind: 'handled', ...recordAt(handled) })
    const since = await use.recordingSince(5)
    expect([5, 15, 25, 35].filter((time) => time >= since)).toEqual(proven)
  }
})

it('trusts a version without a record if no other code can have handled a message then', async () => {
  expect(
    await new InboxUse(
      DEPLOYMENTS,
      signs(() => false),
    ).recordingSince(15),
  ).toBe(10)
  expect(
    await new InboxUse(
      DEPLOYMENTS,
      signs(({ to }) => to === 20),
    ).recordingSince(15),
  ).toBe(30)
})

it('asks only about the time since the oldest event, and only for versions without a record', async () => {
  const mayHaveBypassed = vi.fn(() => false)
  const use = new InboxUse([{ startedAt: 40, endedAt: 50 }, ...DEPLOYMENTS], signs(mayHaveBypassed))
  use.addRecord(51, { kind: 'handled', before: 52 })
  await use.recordingSince(35)
  expect(mayHaveBypassed.mock.calls).toEqual([[{ from: 35, to: 40 }]])
})

it.each([
  ['reports fewer messages than left its queue', true, 30],
  ['has its metrics switched off', false, 10],
])('knows since when nothing else took messages if an old version %s', async (_, hasReports, since) => {
  const use = new InboxUse(
    DEPLOYMENTS,
    signs(({ from, to }) => from === 11 && to === 20, hasReports),
  )
  use.addRecord(11, { kind: 'handled', before: 12 })
  use.addRecord(31, { kind: 'handled', before: 32 })
  expect(await use.soleReaderSince(15)).toBe(since)
})
