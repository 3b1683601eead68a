import { CloudWatchClient, DescribeAlarmsCommand, GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { type Check, runCheck } from '../../../accept/check.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { CHECKS } from '../../../accept/checks/index.js'

it.each([
  ['metric-purge', 1, 15, 'same'],
  ['metric-purge', 1, 16, 'not run'],
  ['alarm-consumer-stalled', 1, 15, 'pass'],
  ['alarm-consumer-stalled', 1, 16, 'not run'],
  ['alarm-consumer-new-dead-letters', 0, 1, 'fail'],
  ['alarm-redrives-refused', 1, 15, 'pass'],
])('%s, with a count of %i after %i minutes, reports "%s"', async (id, count, minutes, verdict) => {
  let now = 0
  const advance = async (milliseconds: number): Promise<void> => {
    now += milliseconds
  }
  const [sqs, cloudWatch] = [mockClient(SQSClient), mockClient(CloudWatchClient)]
  sqs.on(ReceiveMessageCommand).resolves({ Messages: [{ ReceiptHandle: 'receipt' }] })
  cloudWatch.on(DescribeAlarmsCommand).callsFake(() => ({
    MetricAlarms: [{ Namespace: 'AWS/SQS', StateValue: now >= minutes * 60_000 ? 'ALARM' : 'OK' }],
  }))
  cloudWatch
    .on(GetMetricDataCommand)
    .callsFake(() => ({ MetricDataResults: [{ Values: now >= minutes * 60_000 ? [count] : [] }] }))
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
  const context = { ...run.context({}), output: (name: string) => name }
  expect(await runCheck(CHECKS.find((check) => check.id === id) as Check, context)).toMatchObject({ verdict })
})
