import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { CfnOutput, Duration } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import type { OutboxEvent } from 'serverless-outbox'
import { expect, it, onTestFinished, vi } from 'vitest'
import { newFence } from '../../lib/store/row.js'
import {
  killCaller,
  type OutboxCloudSetup,
  REDRIVE,
  RELAY,
  SWEEPER,
  setUpOutboxCloud,
} from '../support/cloud/outbox-cloud.js'
import { moveNotices } from '../support/cloud/queues.js'
import { editRow } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

vi.setConfig({ testTimeout: 240_000 })

const CONSUMER_ALARMS = ['consumer-dead-letters', 'consumer-undelivered']

interface MonitoredSetup extends OutboxCloudSetup {
  readonly undeliveredQueueUrl: string
  /** Returns alarm names without the prefix of their outbox or consumer. */
  readonly firingAlarms: () => Promise<string[]>
  readonly allAlarms: () => Promise<string[]>
}

/** Starts an outbox with low alarm thresholds, and a consumer whose handler always fails. */
async function setUp(): Promise<MonitoredSetup> {
  const code = await mkdtemp(join(tmpdir(), 'outbox-monitoring-'))
  onTestFinished(() => rm(code, { recursive: true }))
  await writeFile(join(code, 'index.mjs'), "export const handler = () => { throw new Error('no') }")
  const setup = await setUpOutboxCloud(
    (stack) => ({
      relay: { maxRecordAge: Duration.minutes(3) },
      archive: true,
      monitoring: {
        topic: new Topic(stack, 'Alerts'),
        dashboard: true,
        oldestPendingAge: Duration.minutes(2),
        iteratorAge: Duration.minutes(1),
        handedOver: 0,
        lasting: Duration.minutes(5),
      },
    }),
    {},
    { streams: { shards: 1, shuffle: false, delayedTransactions: 0 } },
    (stack, outbox) => {
      const { undeliveredQueue } = outbox.addConsumer('Idle', {
        events: [thingHappened],
        maxReceiveCount: 1,
        handler: new LambdaFunction(stack, 'IdleHandler', {
          runtime: Runtime.NODEJS_24_X,
          handler: 'index.handler',
          code: Code.fromAsset(code),
        }),
      })
      new CfnOutput(stack, 'UndeliveredQueueUrl', { value: undeliveredQueue.queueUrl })
    },
  )
  const client = new CloudWatchClient(setup.cloud.clientConfig)
  onTestFinished(() => client.destroy())
  const names = async (state?: 'ALARM'): Promise<string[]> => {
    const found: string[] = []
    for await (const { MetricAlarms = [] } of paginateDescribeAlarms({ client }, { StateValue: state }))
      for (const { AlarmName = '' } of MetricAlarms)
        found.push(AlarmName.replace(/^Shop-Outbox(-Idle)?-[0-9A-F]{8}-/, ''))
    return found.sort()
  }
  return {
    ...setup,
    undeliveredQueueUrl: setup.cloud.outputs['Shop']?.['UndeliveredQueueUrl'] ?? '',
    firingAlarms: () => names('ALARM'),
    allAlarms: () => names(),
  }
}

function makeEvent(text: string): OutboxEvent {
  return thingHappened.create({ aggregateId: text, data: { text } })
}

it('every alarm fires on the failure that it watches, and none fires on an idle outbox', async () => {
  const setup = await setUp()
  const { cloud, outbox, documents, queues, tableName, firingAlarms } = setup
  const fired = new Set<string>()
  const recordFiring = async (): Promise<string[]> => {
    const names = await firingAlarms()
    for (const name of names) fired.add(name)
    return names
  }

  // An idle outbox still sends heartbeats, so missing data raises no alarm.
  await cloud.clock.advance('10m')
  expect(await recordFiring()).toEqual([])

  // These faults fail single entries, and the rest of the call succeeds.
  const fail = (texts: readonly string[], code: string): (() => void) =>
    cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      kind: 'partial',
      entries: ({ Detail: detail }) => texts.some((text) => String(detail).includes(`"${text}"`)),
      code,
    })
  const allow = fail(['forbidden'], 'NotAuthorizedForDetailTypeException')
  await outbox.transact((tx) => tx.publish(makeEvent('lucky'), makeEvent('forbidden')))
  await cloud.clock.advance('6m')
  expect(await recordFiring()).toContain('denied')
  allow()

  const stopFailing = fail(['unlucky', 'edited'], 'InternalFailure')
  const noticesFail = [RELAY, SWEEPER].map((caller) =>
    cloud.faults.inject({ service: 'sqs', operation: 'SendMessage', caller, kind: 'unavailable' }),
  )
  const [row] = await outbox.batch().add(makeEvent('broken')).items()
  await outbox.transact((tx) => tx.put({ Item: { ...row?.Put?.Item, obDetail: 'broken' } }))
  const edited = makeEvent('edited')
  await outbox.transact((tx) => tx.publish(makeEvent('lucky'), makeEvent('unlucky'), edited))
  await cloud.clock.advance('3m')
  await editRow(setup, edited, { obShard: `R#${cloud.region}#99` })
  await queues.send(
    new SendMessageCommand({ QueueUrl: setup.undeliveredQueueUrl, MessageBody: 'not delivered' }),
  )
  await cloud.clock.advance('9m')
  expect(await recordFiring()).toEqual(
    expect.arrayContaining([
      ...CONSUMER_ALARMS,
      'dead-letters',
      'handed-over',
      'notices-waiting',
      'oldest-pending-age',
      'records-unreadable',
    ]),
  )
  for (const stop of [stopFailing, ...noticesFail]) stop()

  // The archive refuses writes while a row is long overdue for it.
  const archiveFails = cloud.faults.inject({ service: 's3', operation: 'PutObject', kind: 'server-error' })
  const delivered = makeEvent('delivered')
  await outbox.transact((tx) => tx.publish(delivered))
  await cloud.clock.advance('1m')
  await editRow(setup, delivered, { obDue: newFence(cloud.clock.now() - 7 * 60 * 60_000) })
  await cloud.clock.advance('2m')
  expect(await recordFiring()).toContain('archive-delay')
  archiveFails()

  // EventBridge is down for longer than the relay's record age.
  await outbox.transact((tx) => tx.publish(makeEvent('in the outage')))
  const stopOutage = cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'server-error' })
  await cloud.clock.advance('1m')
  await outbox.transact((tx) => tx.publish(makeEvent('later in the outage')))
  await cloud.clock.advance('11m')
  expect(await recordFiring()).toEqual(
    expect.arrayContaining(['iterator-age', 'no-heartbeat', 'outage', 'relay-failures']),
  )
  stopOutage()

  // DynamoDB throttles the sweeper's reads of the index, and a user's reads of the table.
  const throttles = [
    ...['Scan', 'Query'].map((operation) => ({ operation, caller: SWEEPER })),
    { operation: 'GetItem', caller: 'user' },
  ].map((target) => cloud.faults.inject({ service: 'dynamodb', kind: 'throttle', ...target }))
  for (let minutes = 0; minutes < 12; minutes += 4) {
    const read = documents.send(new GetCommand({ TableName: tableName, Key: { pk: 'a', sk: 'b' } }))
    await expect(read).rejects.toThrow()
    await cloud.clock.advance('4m')
  }
  expect(await recordFiring()).toEqual(
    expect.arrayContaining(['index-throttles', 'sweeps-incomplete', 'table-throttles']),
  )
  for (const stop of throttles) stop()

  // The relay and the sweeper crash at every call. The redrive crashes too, and later gets server errors.
  const functions = new Set([RELAY, SWEEPER].map((path) => cloud.logicalId(path)))
  const stopKilling = cloud.intercept(async (call, next) =>
    functions.has(call.caller.name) ? killCaller(cloud, call) : next(),
  )
  // This is sent alone. In a batch with a notice it would be part of the crash, and be refused too late for the test.
  await queues.send(new SendMessageCommand({ QueueUrl: setup.redriveQueueUrl, MessageBody: 'not a notice' }))
  await cloud.quiet()
  cloud.faults.crash(REDRIVE, { call: 1, when: 'before' })
  cloud.faults.inject({ service: 'dynamodb', caller: REDRIVE, kind: 'server-error', from: '6m' })
  await outbox.transact((tx) => tx.publish(makeEvent('deadly')))
  await moveNotices(setup)
  // One crash keeps its alarm on for only one period, so look every minute.
  const aboutRedrives: string[] = []
  for (let minutes = 0; minutes < 6; minutes += 1) {
    await cloud.clock.advance('1m')
    aboutRedrives.push(...(await recordFiring()))
  }
  expect(aboutRedrives).toEqual(expect.arrayContaining(['redrive-errors', 'redrives-refused']))
  await outbox.transact((tx) => tx.publish(makeEvent('deadly, too')))
  await cloud.clock.advance('6m')
  expect(await recordFiring()).toEqual(
    expect.arrayContaining(['redrives-failed', 'relay-errors', 'sweeper-errors']),
  )
  stopKilling()

  // The sweeper rescues the events that the relay gave up on.
  await cloud.clock.advance('5m')
  expect(await recordFiring()).toContain('rescued')
  expect([...fired].sort()).toEqual(await setup.allAlarms())

  // Alarms clear once their cause is fixed.
  await cloud.clock.advance('25m')
  const stillFiring = await recordFiring()
  for (const name of [
    'archive-delay',
    'denied',
    'no-heartbeat',
    'outage',
    'relay-errors',
    'sweeper-errors',
    'table-throttles',
  ])
    expect(stillFiring).not.toContain(name)
})
