import { UpdateTimeToLiveCommand } from '@aws-sdk/client-dynamodb'
import {
  GetFunctionConfigurationCommand,
  LambdaClient,
  PutFunctionConcurrencyCommand,
  UpdateEventSourceMappingCommand,
  UpdateFunctionConfigurationCommand,
} from '@aws-sdk/client-lambda'
import { SendMessageCommand, SetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { AwsError } from 'serverless-outbox/local'
import { afterAll, expect, it } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli, runCliProcess } from '../../../../test/support/cli/run-cli.js'
import { registerRunningCloud } from '../../../commands/running-cloud.js'
import { addFunction, masked } from '../set-up.js'

const HOUR = 60 * 60_000

const setup = await setUpCliCloud({}, (stack, { table }) => {
  table.grant(addFunction(stack, 'Describer'), 'dynamodb:DescribeTable')
})
const { cloud, folder, documents, queues, outboxName, tableName } = setup
const local = `--local=${folder}`
const unregister = await registerRunningCloud(folder, cloud)
const lambda = new LambdaClient(cloud.clientConfig)
afterAll(async () => {
  await unregister()
  lambda.destroy()
})

const mappingId = cloud.physicalId('Shop/Outbox/RelayMapping')
const bus = cloud.physicalId('Shop/Outbox/EventBus')

function mask(text: string): string {
  return masked(text.replace(cloud.physicalId('Shop/Outbox/RelayFailureQueue'), '<failures>'), {
    [folder]: '<folder>',
    [outboxName]: '<outbox>',
    [tableName]: '<table>',
    [mappingId]: '<mapping>',
    [bus]: '<bus>',
  })
    .replace(setup.deadLetterQueueUrl, '<url>')
    .replaceAll(`--endpoint-url ${cloud.endpoint}`, '--endpoint-url <endpoint>')
    .replace(/arn:aws:iam::\d+:\S+/, '<you>')
    .replace(/:\d{12}:/g, ':<account>:')
}

it('finds nothing wrong with a healthy outbox', async () => {
  await cloud.clock.advance('2m')
  const { code, out, error } = await runCli(['doctor', local])
  expect({ code, error }).toEqual({ code: 0, error: '' })
  expect(mask(out).replace(/\d+ in the last/, '<count> in the last')).toBe(
    [
      'ok  table  <table> is ACTIVE',
      'ok  keys  pk and sk, strings',
      'ok  time to live  enabled on obExpiresAt',
      'ok  stream  with NEW_IMAGE',
      'ok  index  outbox-by-owner is ACTIVE',
      'ok  relay mapping  Enabled',
      "ok  mapping source  the table's stream",
      'ok  mapping filter  new rows written in us-east-1',
      'ok  mapping settings  starts at the oldest record, reports partial failures',
      'ok  functions  relay, sweeper and redrive have the same settings',
      'ok  sweeps  <count> in the last 30 minutes',
      'ok  event bus  arn:aws:events:us-east-1:<account>:event-bus/<bus>',
      'ok  bus policy  has DenyForgedEvents, DenyUnencrypted',
      'ok  dead-letter queue  <url>',
      "ok  redrive queue  linked to the outbox's dead-letter queue",
      'ok  relay-failure queue  empty',
      "ok  rows' Regions  us-east-1, or a replica of the table: 0 rows",
      'ok  stray rows  none',
      'ok  pending events  0, none older than <age>',
      'ok  dead letters  none',
      'ok  left behind  nothing in Shop',
      'ok  other rules  none',
      'ok  archive  there is none',
      'ok  waiting for archive  none',
      'warning  alarms  The outbox: alarms notify nobody; no `verify` is scheduled in its stack',
      '  → set `monitoring: { topic }` on the outbox',
      'ok  your permissions  <you> has all read permissions',
      '25 ok, 0 problems, 0 unknown, 1 warning',
      '',
    ].join('\n'),
  )
})

it('names each action that the caller is denied, and the checks that need --stack', async () => {
  const { credentials } = await cloud.clientConfigAs('Shop/Describer')
  const { code, out } = await runCliProcess(
    ['doctor', '--table', tableName, '--endpoint-url', cloud.endpoint, '--json'],
    {
      AWS_REGION: cloud.region,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    },
  )
  expect(code).toBe(1)
  const { findings } = JSON.parse(out)
  const denied = (check: string, action: string) => ({
    check,
    result: 'unknown',
    what: `You lack permission for ${action}`,
    mend: `add ${action} to your role`,
  })
  expect(findings).toEqual(
    expect.arrayContaining([
      denied('time to live', 'dynamodb:DescribeTimeToLive'),
      denied('pending events', 'dynamodb:Query'),
      denied('your permissions', 'dynamodb:Query'),
      denied('your permissions', 'cloudwatch:GetMetricData'),
      {
        check: 'relay mapping',
        result: 'unknown',
        what: "Cannot find the relay's event source mapping without --stack",
      },
    ]),
  )
})

it('finds manual changes, and says how to fix each', async () => {
  // Block the sweeper, which would otherwise change the rows below.
  cloud.faults.inject({ service: 'dynamodb', caller: 'Shop/Outbox/Sweeper', kind: 'unavailable' })
  await lambda.send(
    new UpdateEventSourceMappingCommand({
      UUID: mappingId,
      Enabled: false,
      FunctionResponseTypes: [],
      FilterCriteria: { Filters: [] },
    }),
  )
  await changeRelayTtlAttribute()
  await documents.send(
    new UpdateTimeToLiveCommand({
      TableName: tableName,
      TimeToLiveSpecification: { Enabled: false, AttributeName: 'obExpiresAt' },
    }),
  )
  await queues.send(
    new SetQueueAttributesCommand({
      QueueUrl: cloud.physicalId('Shop/Outbox/RedriveQueue'),
      Attributes: { RedrivePolicy: '' },
    }),
  )
  await queues.send(
    new SendMessageCommand({
      QueueUrl: cloud.physicalId('Shop/Outbox/RelayFailureQueue'),
      MessageBody: '{}',
    }),
  )
  await putRow('1', { obStatus: 'PENDING', obShard: 'P#us-east-1#00', obDue: newFence(Date.now() - HOUR) })
  await putRow('2', { obStatus: 'PENDING', obShard: 'P#eu-west-1#00', obDue: newFence(Date.now()) })
  await putRow('3', { obStatus: 'PENDING', obShard: 'R#us-east-1#99', obDue: newFence(Date.now()) })
  await putRow('4', { obStatus: 'DEAD', obShard: 'N#us-east-1#00', obDue: newFence(Date.now()) })

  const bringBack = cloud.intercept((call, next) => {
    if (call.operation === 'DescribeEventBus') throw new AwsError('ResourceNotFoundException', 'No such bus')
    return next()
  })
  const { code, out } = await runCli(['doctor', local]).finally(bringBack)
  expect(code).toBe(1)
  const problems = mask(out)
    .split('\n')
    .filter((line) => !line.startsWith('ok'))
  const restore =
    "→ set it back to what the stack's template has; see docs/operations.md#undo-a-manual-change"
  const undo =
    '→ find the manual change with `cdk drift Shop` and change it back; see docs/operations.md#undo-a-manual-change'
  expect(problems.map((line) => line.trim())).toEqual([
    'problem  time to live  It is DISABLED: published events never expire',
    "→ timeToLiveAttribute: 'obExpiresAt' on the table, and ttlAttribute: 'obExpiresAt' on the outbox. DynamoDB then deletes every item whose `obExpiresAt` has passed, including your own. If you have restored the table, switch TTL on with the attribute that it had instead; see docs/restore.md#restore-a-deleted-table",
    expect.stringMatching(/^problem {2}relay mapping {2}It is Disabl(ed|ing): events wait for the sweeper$/),
    '→ aws lambda update-event-source-mapping --uuid <mapping> --enabled --region us-east-1 --endpoint-url <endpoint>',
    'problem  mapping filter  There is no filter, so every change to the table invokes the relay',
    restore,
    'problem  mapping settings  it ignores partial responses: delivered events are sent again',
    restore,
    'problem  functions  Relay, sweeper and redrive have different values for OUTBOX_TTL_ATTRIBUTE',
    undo,
    'problem  event bus  There is no bus arn:aws:events:us-east-1:<account>:event-bus/<bus>: every event waits',
    undo,
    expect.stringMatching(
      /^unknown {2}bus policy {2}EventBridge DescribeEventBus: ResourceNotFoundException/,
    ),
    'problem  redrive queue  Its redrive policy does not name the dead-letter queue, so the SQS console cannot move notices',
    undo,
    'problem  relay-failure queue  The stream mapping discarded records: 1 message',
    '→ the sweeper delivers their events, so purge the queue afterwards with `aws sqs purge-queue --queue-url <failures> --region us-east-1 --endpoint-url <endpoint>`; docs/operations.md#relay-failures',
    "problem  rows' Regions  Rows wait for Regions where this table has no replica: 1 for eu-west-1",
    "→ if a writer's client uses another Region's endpoint, set its Region to us-east-1. After that, or if the replica is lost, run `outbox takeover --from eu-west-1 --local <folder>`",
    'problem  stray rows  An invalid owner, shard or due time hides 1 row from the sweeper: event-3 of Thing/3',
    '→ set obShard to R#us-east-1#00 and obDue to a time such as <time>#0badcafe, so that the sweeper finds them',
    'problem  pending events  1 waits, the oldest for 1 h <age>',
    '→ docs/operations.md#oldest-pending-age; `outbox list --status pending --local <folder>`',
    'problem  dead letters  1 event is dead, 1 without a notice yet',
    '→ `outbox list --status dead --local <folder>`, fix the cause, then `outbox redrive --all --local <folder>`',
    'warning  alarms  The outbox: alarms notify nobody; no `verify` is scheduled in its stack',
    '→ set `monitoring: { topic }` on the outbox',
    '12 ok, 12 problems, 1 unknown, 1 warning',
    '',
  ])
})

it("begins with the alarms that fire, and goes by the local cloud's clock", async () => {
  await putRow('1', { obStatus: 'PENDING', obShard: 'P#us-east-1#00', obDue: newFence(cloud.clock.now()) })
  const FunctionName = cloud.physicalId('Shop/Outbox/Sweeper')
  await lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: 0 }))
  await cloud.clock.advance('1h')
  const { out } = await runCli(['doctor', '--local', folder])
  expect(out).toMatch(/^warning +firing alarms .* is firing.*\n +→ .*docs\/operations\.md#/)
  expect(out).toMatch(/pending events .*the oldest for 1 h/)
})

/** Gives the relay a TTL attribute that differs from the other functions'. */
async function changeRelayTtlAttribute(): Promise<void> {
  const FunctionName = cloud.physicalId('Shop/Outbox/Relay')
  const { Environment } = await lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
  await lambda.send(
    new UpdateFunctionConfigurationCommand({
      FunctionName,
      Environment: { Variables: { ...Environment?.Variables, OUTBOX_TTL_ATTRIBUTE: 'other' } },
    }),
  )
}

async function putRow(aggregateId: string, attributes: Readonly<Record<string, string>>): Promise<void> {
  await documents.send(
    new PutCommand({
      TableName: tableName,
      Item: { pk: `OUTBOX#Thing#${aggregateId}`, sk: `event-${aggregateId}`, ...attributes },
    }),
  )
}
