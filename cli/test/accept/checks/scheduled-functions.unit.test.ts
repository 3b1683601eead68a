import { gzipSync } from 'node:zlib'
import { CloudWatchClient, DescribeAlarmsCommand, GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { GetScheduleCommand, SchedulerClient } from '@aws-sdk/client-scheduler'
import { mockClient } from 'aws-sdk-client-mock'
import { afterAll, expect, it } from 'vitest'
import { type Check, type CheckResult, runCheck } from '../../../accept/check.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { CHECKS } from '../../../accept/checks/index.js'

const cloudWatch = mockClient(CloudWatchClient)
const dynamoDb = mockClient(DynamoDBClient)
const events = mockClient(EventBridgeClient)
const lambda = mockClient(LambdaClient)
const scheduler = mockClient(SchedulerClient)
afterAll(() => {
  for (const mock of [cloudWatch, dynamoDb, events, lambda, scheduler]) mock.restore()
})

function countRuns(): number {
  return lambda.commandCalls(InvokeCommand, { FunctionName: 'scheduled', Payload: 'its input' }).length
}

async function resultOf(id: string): Promise<CheckResult> {
  scheduler
    .on(GetScheduleCommand)
    .resolves({ Target: { Arn: 'scheduled', Input: 'its input', RoleArn: 'role' } })
  lambda
    .reset()
    .on(InvokeCommand)
    .callsFake(() => ({ Payload: { transformToString: () => '[{"eventId":"lost"}]' } }))
  let now = 0
  const advance = async (milliseconds: number): Promise<void> => {
    now += milliseconds
  }
  const run = new CheckRun({
    settings: { region: 'us-east-1' },
    signal: new AbortController().signal,
    localClock: { now: () => now, advance },
  })
  const context = { ...run.context({}), output: (name: string) => name }
  return runCheck(CHECKS.find((check) => check.id === id) as Check, context).finally(() => run.close())
}

it('alarm-consumer-disconnected fails if the alarm stays quiet after two reports', async () => {
  events.resolves({})
  cloudWatch.on(DescribeAlarmsCommand).resolves({ MetricAlarms: [{ StateValue: 'OK' }] })
  cloudWatch.on(GetMetricDataCommand).callsFake(() => ({ MetricDataResults: [{ Values: [countRuns()] }] }))
  expect(await resultOf('alarm-consumer-disconnected')).toMatchObject({ verdict: 'fail', actual: 'OK' })
})

const EMPTY = { format: 1, until: 0, open: [] }
const SAVED = { ...EMPTY, until: 2, open: [{ eventId: 'lost', publishedAt: 1, missedBy: ['Verified'] }] }
const BEHIND = { ...SAVED, until: 0 }

it.each([
  ['has the missing event', 'its run saves', SAVED],
  ['lacks the missing event', 'its run saves only its start', EMPTY],
  ['did not advance', 'the checkpoint stays before the event', BEHIND],
  ['no checkpoint', 'its run cannot save', undefined],
])('hourly-checkpoint reports "%s" if %s', async (actual, _, afterRun) => {
  dynamoDb.on(GetItemCommand).callsFake(({ TableName }) => {
    if (TableName === 'VerifiedInbox') return { Item: {} }
    const checkpoint = countRuns() > 0 ? afterRun : undefined
    return { Item: checkpoint && { obCheckpoint: { B: gzipSync(JSON.stringify(checkpoint)) } } }
  })
  expect(await resultOf('hourly-checkpoint')).toMatchObject({ actual })
  expect(countRuns()).toBe(1)
})
