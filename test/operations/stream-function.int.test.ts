// The alarm of the stream recipe, and its section in the runbook. Each function has a table of its own.

import { readFileSync } from 'node:fs'
import { CloudWatch, type MetricAlarm } from '@aws-sdk/client-cloudwatch'
import { App, Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { Code, Function as LambdaFunction, Runtime, StartingPosition } from 'aws-cdk-lib/aws-lambda'
import { DynamoEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { LogGroup } from 'aws-cdk-lib/aws-logs'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { addIteratorAgeAlarm } from '../../examples/recipes/stream-function/add-alarm.js'
import { readRunbook } from '../support/docs/runbook.js'
import { shellWords } from '../support/docs/shell.js'
import { runAwsCli, tailLog } from './aws-cli.js'
import { STREAM_FUNCTION } from './headings.js'

const FAILURE = 'A stream record could not be published'
const HANDLER = `exports.handler = async ({ Records }) => {
  if (Records[0].dynamodb.Keys.pk.S !== 'invalid') return
  console.error('${FAILURE}')
  throw new Error('invalid')
}`
const FUNCTIONS = ['Idle', 'Failing', 'Throttled', 'ThrottledOnce', 'Recovering'] as const
type Name = (typeof FUNCTIONS)[number]

function synth(): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const topic = new Topic(stack, 'Alarms')
  for (const name of FUNCTIONS) {
    const table = new Table(stack, `TableOf${name}`, {
      tableName: `${name}Table`,
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      stream: StreamViewType.NEW_IMAGE,
    })
    const fn = new LambdaFunction(stack, `Reader${name}`, {
      functionName: name,
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromInline(HANDLER),
      logGroup: new LogGroup(stack, `Reader${name}Logs`),
      reservedConcurrentExecutions: name === 'Idle' || name === 'Failing' ? 1 : 0,
    })
    fn.addEventSource(new DynamoEventSource(table, { startingPosition: StartingPosition.TRIM_HORIZON }))
    addIteratorAgeAlarm(fn, topic)
  }
  return app.synth().directory
}

it('the alarm fires after ten minutes of failures or of throttles, and the runbook finds the cause', async () => {
  const cloud = await LocalCloud.start({ assembly: synth(), streams: { shards: 1 } })
  const cloudWatch = new CloudWatch(cloud.clientConfig)
  onTestFinished(() => cloud.stop().finally(() => cloudWatch.destroy()))
  const { commands = [] } = readRunbook().find(({ heading }) => heading === STREAM_FUNCTION) ?? {}
  const notRun = new Set(commands)

  const aws = (command: string): Promise<unknown> => runAwsCli(cloud, shellWords(command))
  const write = (name: Name, key: string): Promise<unknown> =>
    aws(`dynamodb put-item --table-name ${name}Table --item '{"pk":{"S":"${key}"}}'`)
  const readFiring = async (): Promise<MetricAlarm[]> =>
    (await cloudWatch.describeAlarms({ StateValue: 'ALARM' })).MetricAlarms ?? []
  const stuckFunctions = async (): Promise<(string | undefined)[]> =>
    (await readFiring())
      .map(({ AlarmDescription = '' }) => /function (\w+) /.exec(AlarmDescription)?.[1])
      .sort()
  /** Runs the section's command for this operation, with the value in place of its placeholder. */
  async function step(operation: string, value: string): Promise<string> {
    const command = commands.find((candidate) => candidate.includes(` ${operation} `)) ?? ''
    expect(notRun.delete(command), operation).toBe(true)
    const words = shellWords(command.replace(/<.+?>/, value)).slice(1)
    if (operation === 'tail') return tailLog(cloud, words.slice(2), new Map())
    return JSON.stringify(await runAwsCli(cloud, words))
  }

  await write('Failing', 'invalid')
  await write('Throttled', 'order')
  await write('Recovering', 'order')
  await expect(aws('lambda invoke --function-name ThrottledOnce')).rejects.toThrow(/Rate Exceeded/i)
  await cloud.clock.advance('8m')
  expect(await stuckFunctions()).toEqual([])
  await aws('lambda delete-function-concurrency --function-name Recovering')
  await cloud.clock.advance('4m')
  expect(await stuckFunctions()).toEqual(['Failing', 'Throttled'])
  const anchor = STREAM_FUNCTION.toLowerCase().replaceAll(' ', '-')
  for (const { AlarmDescription } of await readFiring())
    expect(AlarmDescription).toContain(`docs/operations.md#${anchor}`)

  const [, logGroup = ''] =
    /"LogGroup":"(.+?)"/.exec(await step('get-function-configuration', 'Failing')) ?? []
  expect(await step('tail', logGroup)).toContain(FAILURE)
  expect(readFileSync('examples/recipes/stream-function/publish-records.ts', 'utf8')).toContain(FAILURE)
  expect(await step('get-function-concurrency', 'Throttled')).toContain('"ReservedConcurrentExecutions":0')
  await step('delete-function-concurrency', 'Throttled')

  // A disabled mapping ends the alarm, although its record still waits.
  const [, uuid = ''] = /"UUID":"(.+?)"/.exec(await step('list-event-source-mappings', 'Failing')) ?? []
  await aws(`lambda update-event-source-mapping --uuid ${uuid} --no-enabled`)
  await cloud.clock.advance('12m')
  expect(await stuckFunctions()).toEqual([])
  await step('update-event-source-mapping', uuid)
  await cloud.clock.advance('2m')
  expect(await stuckFunctions()).toEqual(['Failing'])
  expect([...notRun]).toEqual([])
})
