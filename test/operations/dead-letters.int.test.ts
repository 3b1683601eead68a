import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { DeleteCommand } from '@aws-sdk/lib-dynamodb'
import type { OutboxEvent } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, onTestFinished } from 'vitest'
import { killCaller } from '../support/cloud/outbox-cloud.js'
import { editRow } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { runAwsCli } from './aws-cli.js'
import { DEAD_LETTERS } from './headings.js'
import { queueLength, setUpRunbook } from './set-up.js'
import { testSections } from './test-sections.js'

const SWEEPER = 'Shop/Outbox/Sweeper'
const REDRIVE = 'Shop/Outbox/Redrive'
const RELAY = 'Shop/Outbox/Relay'

const setup = await setUpRunbook({ hasKey: true })
const { cloud, write, writeBroken, rowOf, firingAlarms, validDetail, queues } = setup
const deadLetterQueue = cloud.physicalId('Shop/Outbox/DeadLetterQueue')
const redriveQueue = cloud.physicalId('Shop/Outbox/RedriveQueue')

const idOf = ({ eventId }: OutboxEvent) => ({ names: { eventId } })
const repair = async (event: OutboxEvent) => editRow(setup, event, { obDetail: await validDetail(event) })

async function writeDeadLetter(text: string): Promise<OutboxEvent> {
  const event = await writeBroken(text)
  await cloud.clock.advance('3m')
  expect(await rowOf(event)).toMatchObject({ obStatus: 'DEAD' })
  return event
}

/** Does what "Start DLQ redrive" in the SQS console does. */
async function moveNotices(): Promise<void> {
  const arn = (id: string) => cloud.attribute(`Shop/Outbox/${id}`, 'Arn')
  await runAwsCli(cloud, [
    ...['sqs', 'start-message-move-task', '--source-arn', arn('DeadLetterQueue')],
    ...['--destination-arn', arn('RedriveQueue')],
  ])
}

testSections(setup, DEAD_LETTERS, {
  'bus-dead-letters': async (step, followDoctor) => {
    const [event] = await write('unreadable')
    const { eventId = '' } = event ?? {}
    await cloud.clock.advance('1m')
    // The message as it looks after decryption.
    await queues.send(
      new SendMessageCommand({
        QueueUrl: cloud.physicalId('Shop/Outbox/EventBusDeadLetterQueue'),
        MessageBody: JSON.stringify({ detail: { metadata: { eventId, aggregateType: 'Thing' } } }),
        MessageAttributes: { ERROR_MESSAGE: { DataType: 'String', StringValue: 'KMS.DisabledException' } },
      }),
    )
    await cloud.clock.advance('6m')
    expect(await firingAlarms()).toContain('bus-dead-letters')
    expect(await followDoctor()).toContain(eventId)
    expect(
      await step('outbox replay --aggregate <Type/id> --event <eventId> --stack <stack> --yes', {
        names: { eventId, 'Type/id': 'Thing/unreadable' },
      }),
    ).toContain('1 sent')
    await step('aws sqs purge-queue --queue-url <EventBusDeadLetterQueue>')
    await cloud.clock.advance('11m')
    expect(await firingAlarms()).not.toContain('bus-dead-letters')
  },

  'dead-letters': async (step, followDoctor, check) => {
    const repaired = await writeDeadLetter('repaired')
    const unwanted = await writeDeadLetter('unwanted')
    expect(await firingAlarms()).toContain('dead-letters')
    expect(await followDoctor(undefined, 'list')).toMatch(/Thing\/repaired .*InvalidRow\n/)
    expect(await check('outbox show <eventId> --stack <stack>', idOf(repaired))).toMatch(
      /\nerror +InvalidRow: .*/,
    )
    await repair(repaired)
    expect(await step('outbox redrive <eventId> --stack <stack>', idOf(repaired))).toContain(
      '1 redriven, 0 skipped, 0 failed, 0 missing\n1 notice deleted',
    )
    await step('outbox drop <eventId> --stack <stack>', idOf(unwanted))
    await cloud.clock.advance('5m')
    expect(await rowOf(repaired)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await rowOf(unwanted)).toBeUndefined()
    expect(await firingAlarms()).not.toContain('dead-letters')
    expect(await queueLength(queues, deadLetterQueue)).toBe(0)
  },

  'new-dead-letters': async (_step, followDoctor) => {
    const old = await writeDeadLetter('old')
    await cloud.clock.advance('5m')
    expect(await firingAlarms()).toEqual(['dead-letters'])
    const recent = await writeDeadLetter('recent')
    expect(await firingAlarms()).toEqual(['dead-letters', 'new-dead-letters'])
    expect(await followDoctor(undefined, 'list')).toContain('Thing/recent')
    for (const event of [old, recent]) await repair(event)
    await moveNotices()
    await cloud.clock.advance('3m')
  },

  'notices-waiting': async (step, followDoctor, check) => {
    for (const caller of [RELAY, SWEEPER])
      cloud.faults.inject({ service: 'sqs', operation: 'SendMessage', caller, kind: 'unavailable' })
    const event = await writeDeadLetter('without a notice')
    await cloud.clock.advance('10m')
    expect(await firingAlarms()).toContain('notices-waiting')
    expect(await step('outbox doctor --stack <stack>', { code: 1 })).toMatch(
      /\nok +dead-letter queue (.|\n)*1 event is dead, 1 without a notice yet/,
    )
    expect(await check('outbox status --stack <stack>')).toMatch(/\nunsent notices +1\n/)
    expect(await followDoctor()).toContain('A dead-letter notice could not be sent; the sweeper will retry')
    cloud.faults.clear()
    await cloud.clock.advance('5m')
    expect(await queueLength(queues, deadLetterQueue)).toBe(1)
    await repair(event)
  },

  'redrive-errors': async (_step, followDoctor, check) => {
    const stopCrashing = cloud.intercept(async (call, next) =>
      call.caller.name === cloud.logicalId(REDRIVE) ? killCaller(cloud, call) : next(),
    )
    onTestFinished(stopCrashing)
    const event = await writeDeadLetter('crashing redrive')
    await moveNotices()
    await cloud.clock.advance('6m')
    expect(await firingAlarms()).toContain('redrive-errors')
    await followDoctor()
    expect(await check('outbox status --stack <stack>')).toMatch(/\nredrive queue +[12] messages?\n/)
    await repair(event)
    expect(await check('outbox redrive <eventId> --stack <stack>', idOf(event))).toContain('1 redriven')
    stopCrashing()
    await cloud.clock.advance('16m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await queueLength(queues, redriveQueue)).toBe(0)
  },

  'redrives-failed': async (_step, followDoctor, check) => {
    const stop = cloud.faults.inject({ service: 'dynamodb', caller: REDRIVE, kind: 'server-error' })
    const event = await writeDeadLetter('throttled')
    await repair(event)
    await moveNotices()
    await cloud.clock.advance('6m')
    expect(await firingAlarms()).toContain('redrives-failed')
    expect(await followDoctor()).toContain(event.eventId)
    stop()
    expect(await check('outbox redrive --stack <stack> --all')).toMatch(
      / redriven, 0 skipped, 0 failed, 0 missing/,
    )
    await cloud.clock.advance('16m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await queueLength(queues, redriveQueue)).toBe(0)
  },

  'redrives-refused': async (step, followDoctor, check) => {
    const [orphan, unwanted] = [await writeBroken('orphan'), await writeDeadLetter('unwanted orphan')]
    for (const { aggregateId, eventId } of [orphan, unwanted])
      await setup.documents.send(
        new DeleteCommand({
          TableName: setup.tableName,
          Key: { pk: `OUTBOX#Thing#${aggregateId}`, sk: eventId },
        }),
      )
    await moveNotices()
    const event = await writeDeadLetter('edited notice')
    await queues.send(new SendMessageCommand({ QueueUrl: redriveQueue, MessageBody: 'not a notice' }))
    await cloud.clock.advance('6m')
    expect(await firingAlarms()).toContain('redrives-refused')
    expect(await followDoctor()).toMatch(/A redrive message was refused\. Expected/)
    expect(await check('outbox list --stack <stack> --status dead')).toContain('Thing/edited notice')
    await repair(event)
    await check('outbox redrive <eventId> --stack <stack>', idOf(event))
    while ((await queueLength(queues, redriveQueue)) > 0) await cloud.clock.advance('2m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await step('outbox orphans list --stack <stack>')).toContain(orphan.eventId)
    expect(await step('outbox orphans drop <eventId> --stack <stack>', idOf(unwanted))).toContain('1 dropped')
    // The broken detail made it a dead letter, so the command asks for a corrected one.
    expect(
      await step('outbox orphans send <eventId> --stack <stack>', { ...idOf(orphan), code: 1 }),
    ).toContain('--detail <file>')
  },

  'consumer-dead-letters': async (step, followDoctor) => {
    await setup.setConsumerFailing(true)
    await write('failing')
    const [unwanted] = await write('unhandled')
    await cloud.clock.advance('8m')
    expect(await firingAlarms()).toContain('consumer-dead-letters')
    const names = { consumer: 'Idle', eventId: unwanted?.eventId ?? '' }
    expect(await followDoctor(undefined, 'list')).toContain('failing')
    await setup.setConsumerFailing(false)
    await cloud.clock.advance('1m')
    await step('outbox drop <eventId> --stack <stack> --consumer <consumer>', { names })
    expect(await step('outbox redrive --stack <stack> --consumer <consumer> --all', { names })).toContain(
      '1 redriven',
    )
    await cloud.clock.advance('1m')
    await expectEmptyConsumerQueues()
  },

  'consumer-undelivered': async (step, followDoctor) => {
    const QueueUrl = cloud.physicalId('Shop/Outbox/Idle/UndeliveredQueue')
    const attribute = (StringValue: string) => ({ DataType: 'String', StringValue })
    await queues.send(
      new SendMessageCommand({
        QueueUrl,
        MessageBody: JSON.stringify(
          eventBridgeEvent(thingHappened.create({ aggregateId: 'late', data: { text: '' } })),
        ),
        MessageAttributes: { ERROR_CODE: attribute('NO_PERMISSIONS'), ERROR_MESSAGE: attribute('no') },
      }),
    )
    await cloud.clock.advance('6m')
    expect(await firingAlarms()).toContain('consumer-undelivered')
    expect(await followDoctor(undefined, 'receive-message')).toContain('NO_PERMISSIONS')
    await cloud.clock.advance('1m')
    expect(
      await step('outbox recover <consumer> --stack <stack>', { names: { consumer: 'Idle' } }),
    ).toContain('1 event sent')
    await cloud.clock.advance('1m')
    await expectEmptyConsumerQueues()
  },
})

async function expectEmptyConsumerQueues(): Promise<void> {
  for (const name of ['Queue', 'DeadLetterQueue', 'UndeliveredQueue'])
    expect(await queueLength(queues, cloud.physicalId(`Shop/Outbox/Idle/${name}`))).toBe(0)
}
