import type { GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { expect, it } from 'vitest'
import { countUnreported, readQueueMetrics } from '../../../commands/verify/queue-metrics.js'

/** Newest first, as CloudWatch has them. */
const perMinute = (values: number[]) =>
  values.map((value, minute) => ({ at: minute * 60_000, value })).reverse()

it.each<[string, number[], number[], number]>([
  ['each deletion has its report', [5, 7, 1], [5, 7, 1], 0],
  ['deletions fall into the minute after their reports', [3, 5, 2], [5, 5, 0], 0],
  ['the function deletes before it reports', [4, 0], [0, 4], 0],
  ['a tenth of a busy queue is taken', [100, 100, 100], [90, 90, 90], 30],
  ['one of two messages in a minute is taken', [2], [1], 1],
  ['many failures were reported long before', [0, 0, 0, 2], [50, 0, 0, 1], 1],
])('counts the messages without a report if %s', (_, deleted, reports, expected) => {
  expect(countUnreported(perMinute(deleted), perMinute(reports), 60_000)).toBe(expected)
})

// The span is the second and the third minute.
it.each<[string, Record<string, number[]>, boolean, boolean?]>([
  ['its receive counts in the minute before', { received: [1], deleted: [0, 1] }, true],
  ['a held message keeps coming', { received: [0, 6, 5], held: [0, 5, 5], deleted: [0, 1] }, true],
  ['the function has only crashed', { received: [0, 3], handled: [0, 1], deleted: [0, 1] }, false],
  ['a wrapper has only dropped the response', { received: [0, 1], failed: [0, 1], deleted: [0, 1] }, false],
  ['that was before the span', { received: [1], deleted: [1] }, false],
  [
    'a FIFO message without a turn has held back its group',
    { received: [0, 5], handled: [0, 1], held: [0, 1], deleted: [0, 2] },
    false,
    true,
  ],
])('tells whether other code took a message if %s', async (_, metrics, hasUnreported, isFifo = false) => {
  const MetricDataResults = Object.entries(metrics).map(([Id, Values]) => ({
    Id,
    Values,
    Timestamps: Values.map((_, minute) => new Date(minute * 60_000)),
  }))
  const context = {
    clients: { cloudWatch: { send: async () => ({ MetricDataResults }) } },
    clock: { now: () => 170_000 },
  }
  const consumer = { name: 'Mail', queueUrl: 'http://127.0.0.1/111122223333/Mail', isFifo }
  expect(await readQueueMetrics(context as never, consumer, { from: 61_000, to: 170_000 })).toMatchObject({
    hasUnreported,
  })
})

it('sees that other code took a message from a queue that was replaced since', async () => {
  const send = async ({ input }: GetMetricDataCommand) => ({
    MetricDataResults: input.MetricDataQueries?.filter(
      ({ MetricStat }) => MetricStat?.Metric?.Dimensions?.[0]?.Value === 'Old',
    ).map(({ Id }) => ({ Id, Values: [1], Timestamps: [new Date(60_000)] })),
  })
  const context = { clients: { cloudWatch: { send } }, clock: { now: () => 170_000 } }
  const consumer = { name: 'Mail', queueUrl: 'http://127.0.0.1/111122223333/Mail', isFifo: false }
  const former = ['arn:aws:sqs:eu-west-1:111122223333:Old']
  expect(
    await readQueueMetrics(context as never, consumer, { from: 61_000, to: 170_000 }, former),
  ).toMatchObject({ hasUnreported: true, hasReceives: true })
})

it.each([
  [13, 60],
  [20, 300],
  [70, 3_600],
])(
  'reads a span from %i days ago in periods of %i seconds, which CloudWatch still has',
  async (days, seconds) => {
    const periods = new Set<number | undefined>()
    const send = async ({ input }: GetMetricDataCommand) => {
      for (const { MetricStat } of input.MetricDataQueries ?? []) periods.add(MetricStat?.Period)
      return {}
    }
    const context = { clients: { cloudWatch: { send } }, clock: { now: () => days * 86_400_000 } }
    const consumer = { name: 'Mail', queueUrl: 'http://127.0.0.1/111122223333/Mail', isFifo: false }
    await readQueueMetrics(context as never, consumer, { from: 0, to: 86_400_000 })
    expect([...periods]).toEqual([seconds])
  },
)
