import { expect, it, vi } from 'vitest'
import type { Span } from '../../../commands/shared/rows/retention-periods.js'
import { expectsOtherCode, InboxUse } from '../../../commands/verify/inbox-use.js'

// The first version runs alone from 10 to 20, and the second from 30 on.
const DEPLOYMENTS = [
  { startedAt: 20, endedAt: 30 },
  { startedAt: 0, endedAt: 10 },
]

const LATER = 3_600_000

function signs(hasUnreported: (span: Span) => boolean, hasReports = true) {
  return {
    mayBypass: false,
    readQueueMetrics: async (span: Span) => ({
      hasReports,
      hasReceives: true,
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
    const { from: since } = await use.findRecordedSpan(5, LATER)
    expect([5, 15, 25, 35].filter((time) => time >= since)).toEqual(proven)
  }
})

it.each([
  ['took no message', () => false, 10],
  ['took messages, and was rolled back', ({ to }: Span) => to === 20, 30],
  ['still takes messages', ({ from }: Span) => from === 30, Number.POSITIVE_INFINITY],
])('never excuses a version on our queue that has no record or report, and %s', async (_, took, since) => {
  const use = new InboxUse(DEPLOYMENTS, signs(took, false))
  expect(await use.findRecordedSpan(15, LATER)).toEqual({ from: 10, to: Number.POSITIVE_INFINITY })
  expect(await use.soleReaderSince(15)).toBe(since)
})

it.each([
  ["the app's own queue", { runtime: 'nodejs26.x', hasOwnMapping: true }, true],
  ['another language', { runtime: 'python3.13' }, true],
  ['Node', { runtime: 'nodejs26.x' }, false],
  ['a custom runtime', { runtime: 'provided.al2023' }, false],
  ['a container image', {}, false],
])('knows whether to expect other code with %s', (_, consumer, isExpected) => {
  expect(expectsOtherCode(consumer)).toBe(isExpected)
})

it('clears a suspect version that took no message, as far as the metrics can show that yet', async () => {
  const readQueueMetrics = vi.fn(async () => ({
    hasReports: false,
    hasUnreported: false,
    hasReceives: false,
  }))
  const use = new InboxUse(DEPLOYMENTS, { mayBypass: true, readQueueMetrics })
  use.addRecord(11, { kind: 'handled', before: 12 })
  expect(await use.findRecordedSpan(15, 60_000)).toMatchObject({ from: Number.POSITIVE_INFINITY })
  expect(await use.findRecordedSpan(15, LATER)).toEqual({ from: 10, to: LATER - 300_000 })
  expect(readQueueMetrics.mock.calls).toMatchObject([[{ from: 20 }]])
})

it.each([
  ['the old handler', true, 30],
  ['`createConsumer`', false, 10],
])(
  'knows since when to expect records if %s took a message during the deployment',
  async (_, isOld, since) => {
    const readQueueMetrics = async ({ from, to }: Span) => {
      const hasReceives = from <= 25 && 25 <= to
      return { hasReceives, hasReports: hasReceives && !isOld, hasUnreported: hasReceives && isOld }
    }
    const use = new InboxUse(DEPLOYMENTS, { mayBypass: true, readQueueMetrics })
    use.addRecord(31, { kind: 'handled', before: 32 })
    expect(await use.findRecordedSpan(25, LATER)).toMatchObject({ from: 30 })
    expect(await use.findRecordedSpan(15, LATER)).toMatchObject({ from: since })
  },
)

it('asks only about the time since the oldest event, and only for versions without a record', async () => {
  const mayHaveBypassed = vi.fn(() => false)
  const use = new InboxUse([{ startedAt: 40, endedAt: 50 }, ...DEPLOYMENTS], {
    ...signs(mayHaveBypassed),
    mayBypass: true,
  })
  use.addRecord(51, { kind: 'handled', before: 52 })
  await use.findRecordedSpan(35, LATER)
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
