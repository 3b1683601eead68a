import { CloudWatchClient, DescribeAlarmsCommand, GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { type Check, runCheck } from '../../../accept/check.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { CHECKS } from '../../../accept/checks/index.js'

it.each([
  ['metric-purge', 15, 'same'],
  ['metric-purge', 16, 'not run'],
  ['alarm-consumer-stalled', 15, 'pass'],
  ['alarm-consumer-stalled', 16, 'not run'],
])('%s, with a metric that takes %i minutes, reports "%s"', async (id, minutes, verdict) => {
  let now = 0
  const advance = async (milliseconds: number): Promise<void> => {
    now += milliseconds
  }
  const [sqs, cloudWatch] = [mockClient(SQSClient), mockClient(CloudWatchClient)]
  sqs.on(ReceiveMessageCommand).resolves({ Messages: [{ ReceiptHandle: 'receipt' }] })
  cloudWatch.on(DescribeAlarmsCommand).resolves({ MetricAlarms: [{ StateValue: 'ALARM' }] })
  cloudWatch
    .on(GetMetricDataCommand)
    .callsFake(() => ({ MetricDataResults: [{ Values: now >= minutes * 60_000 ? [1] : [] }] }))
  const run = new CheckRun({
    settings: { region: 'us-east-1' },
    signal: new AbortController().signal,
    localClock: { now: () => now, advance },
  })
  onTestFinished(() => {
    run.close()
    sqs.restore()
    cloudWatch.restore()
  })
  const context = run.context({ PurgedQueue: 'purged', StoppedQueue: 'stopped', StoppedStalled: 'stalled' })
  expect(await runCheck(CHECKS.find((check) => check.id === id) as Check, context)).toMatchObject({ verdict })
})
