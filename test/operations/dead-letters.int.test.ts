import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { DeleteCommand } from '@aws-sdk/lib-dynamodb'
import type { OutboxEvent } from 'serverless-outbox'
import { expect, onTestFinished, vi } from 'vitest'
import { killCaller } from '../support/cloud/outbox-cloud.js'
import { editRow } from '../support/cloud/rows.js'
import { AwsCli } from './aws-cli.js'
import { DEAD_LETTERS } from './headings.js'
import { queueLength, runbookCloud } from './set-up.js'
import { walk } from './test-sections.js'

// Minutes of the cloud's time in each.
vi.setConfig({ testTimeout: 240_000 })

const SWEEPER = 'Shop/Outbox/Sweeper'
const REDRIVE = 'Shop/Outbox/Redrive'
const RELAY = 'Shop/Outbox/Relay'

const fixture = await runbookCloud({ keyed: true })
const { cloud, write, writeBroken, rowOf, ringing, wholeDetail, queues } = fixture
const deadLetterQueue = cloud.physicalId('Shop/Outbox/DeadLetterQueue')
const redriveQueue = cloud.physicalId('Shop/Outbox/RedriveQueue')

const idOf = ({ eventId }: OutboxEvent) => ({ names: { eventId } })
const repair = async (event: OutboxEvent) => editRow(fixture, event, { obDetail: await wholeDetail(event) })

async function writeDead(text: string): Promise<OutboxEvent> {
  const event = await writeBroken(text)
  await cloud.clock.advance('3m')
  expect(await rowOf(event)).toMatchObject({ obStatus: 'DEAD' })
  return event
}

/** As the console does with a custom destination. */
async function moveNotices(): Promise<void> {
  const arn = (id: string) => cloud.attribute(`Shop/Outbox/${id}`, 'Arn')
  await new AwsCli(cloud, {}).run([
    ...['sqs', 'start-message-move-task', '--source-arn', arn('DeadLetterQueue')],
    ...['--destination-arn', arn('RedriveQueue')],
  ])
}

walk(fixture, DEAD_LETTERS, {
  'bus-dead-letters': async (step) => {
    const [event] = await write('unreadable')
    const { eventId = '' } = event ?? {}
    await cloud.clock.advance('1m')
    // As it looks once it is decrypted.
    await queues.send(
      new SendMessageCommand({
        QueueUrl: cloud.physicalId('Shop/Outbox/EventBusDeadLetterQueue'),
        MessageBody: JSON.stringify({ detail: { metadata: { eventId, aggregateType: 'Thing' } } }),
        MessageAttributes: { ERROR_MESSAGE: { DataType: 'String', StringValue: 'KMS.DisabledException' } },
      }),
    )
    await cloud.clock.advance('6m')
    expect(await ringing()).toContain('bus-dead-letters')
    expect(
      await step(
        'aws sqs receive-message --queue-url <EventBusDeadLetterQueue> --visibility-timeout 0 --message-attribute-names All',
      ),
    ).toContain(eventId)
    expect(
      await step('outbox replay --aggregate <Type/id> --event <eventId> --stack <stack> --yes', {
        names: { eventId, 'Type/id': 'Thing/unreadable' },
      }),
    ).toContain('1 sent')
    await step('aws sqs purge-queue --queue-url <EventBusDeadLetterQueue>')
    await cloud.clock.advance('11m')
    expect(await ringing()).not.toContain('bus-dead-letters')
  },

  'dead-letters': async (step) => {
    const mended = await writeDead('mended')
    const unwanted = await writeDead('unwanted')
    expect(await ringing()).toContain('dead-letters')
    expect(await step('outbox list --stack <stack> --status dead')).toMatch(/Thing\/mended .*InvalidRow\n/)
    expect(await step('outbox show <eventId> --stack <stack>', idOf(mended))).toMatch(
      /\nerror +InvalidRow: .*/,
    )
    await repair(mended)
    expect(await step('outbox redrive <eventId> --stack <stack>', idOf(mended))).toContain(
      '1 redriven, 0 skipped, 0 failed, 0 missing\n1 notice deleted',
    )
    await step('outbox drop <eventId> --stack <stack>', idOf(unwanted))
    await cloud.clock.advance('5m')
    expect(await rowOf(mended)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await rowOf(unwanted)).toBeUndefined()
    expect(await ringing()).not.toContain('dead-letters')
    expect(await queueLength(queues, deadLetterQueue)).toBe(0)
  },

  'notices-waiting': async (step) => {
    for (const caller of [RELAY, SWEEPER])
      cloud.faults.inject({ service: 'sqs', operation: 'SendMessage', caller, kind: 'unavailable' })
    const event = await writeDead('without a notice')
    await cloud.clock.advance('10m')
    expect(await ringing()).toContain('notices-waiting')
    expect(await step('outbox doctor --stack <stack>', { code: 1 })).toMatch(
      /\nok +dead-letter queue (.|\n)*1 event is dead, 1 without a notice yet/,
    )
    expect(await step('outbox status --stack <stack>')).toMatch(/\nunsent notices +1\n/)
    expect(
      await step(`aws logs tail <SweeperLogs> --since 1h --filter-pattern '{ $.level = "ERROR" }'`),
    ).toContain('A dead-letter notice could not be sent; the sweeper will retry')
    cloud.faults.clear()
    await cloud.clock.advance('5m')
    expect(await queueLength(queues, deadLetterQueue)).toBe(1)
    await repair(event)
  },

  'redrive-errors': async (step) => {
    const heal = cloud.intercept(async (call, next) =>
      call.caller.name === cloud.logicalId(REDRIVE) ? killCaller(cloud, call) : next(),
    )
    onTestFinished(heal)
    const event = await writeDead('redriven in vain')
    await moveNotices()
    await cloud.clock.advance('6m')
    expect(await ringing()).toContain('redrive-errors')
    await step('aws logs tail <RedriveLogs> --since 1h')
    expect(await step('outbox status --stack <stack>')).toMatch(/\nredrive queue +[12] messages?\n/)
    await repair(event)
    expect(await step('outbox redrive <eventId> --stack <stack>', idOf(event))).toContain('1 redriven')
    heal()
    await cloud.clock.advance('16m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await queueLength(queues, redriveQueue)).toBe(0)
  },

  'redrives-failed': async (step) => {
    const stop = cloud.faults.inject({ service: 'dynamodb', caller: REDRIVE, kind: 'server-error' })
    const event = await writeDead('throttled')
    await repair(event)
    await moveNotices()
    await cloud.clock.advance('6m')
    expect(await ringing()).toContain('redrives-failed')
    expect(
      await step(`aws logs tail <RedriveLogs> --since 1h --filter-pattern '{ $.errorCode = "*" }'`),
    ).toContain(event.eventId)
    stop()
    expect(await step('outbox redrive --stack <stack> --all')).toMatch(
      / redriven, 0 skipped, 0 failed, 0 missing/,
    )
    await cloud.clock.advance('16m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await queueLength(queues, redriveQueue)).toBe(0)
  },

  'redrives-refused': async (step) => {
    const [orphan, unwanted] = [await writeBroken('orphan'), await writeDead('unwanted orphan')]
    for (const { aggregateId, eventId } of [orphan, unwanted])
      await fixture.documents.send(
        new DeleteCommand({
          TableName: fixture.tableName,
          Key: { pk: `OUTBOX#Thing#${aggregateId}`, sk: eventId },
        }),
      )
    await moveNotices()
    const event = await writeDead('edited notice')
    await queues.send(new SendMessageCommand({ QueueUrl: redriveQueue, MessageBody: 'not a notice' }))
    await cloud.clock.advance('6m')
    expect(await ringing()).toContain('redrives-refused')
    expect(
      await step(`aws logs tail <RedriveLogs> --since 1h --filter-pattern '{ $.messageId = "*" }'`),
    ).toMatch(/A redrive message was refused\. Expected/)
    expect(await step('outbox list --stack <stack> --status dead')).toContain('Thing/edited notice')
    await repair(event)
    await step('outbox redrive <eventId> --stack <stack>', idOf(event))
    while ((await queueLength(queues, redriveQueue)) > 0) await cloud.clock.advance('2m')
    expect(await rowOf(event)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(await step('outbox orphans list --stack <stack>')).toContain(orphan.eventId)
    expect(await step('outbox orphans drop <eventId> --stack <stack>', idOf(unwanted))).toContain('1 dropped')
    // Its detail is what killed it. test/cli/grant-operate.int.test.ts sends a corrected one.
    expect(
      await step('outbox orphans send <eventId> --stack <stack>', { ...idOf(orphan), code: 1 }),
    ).toContain('--detail <file>')
  },

  'consumer-dead-letters': async (step) => {
    await fixture.breakConsumer(true)
    await write('in vain')
    const [unwanted] = await write('unhandled')
    await cloud.clock.advance('8m')
    expect(await ringing()).toContain('consumer-dead-letters')
    const names = { consumer: 'Idle', eventId: unwanted?.eventId ?? '' }
    expect(
      await step('outbox list --stack <stack> --consumer <consumer> --status dead', { names }),
    ).toContain('in vain')
    await fixture.breakConsumer(false)
    await cloud.clock.advance('1m')
    await step('outbox drop <eventId> --stack <stack> --consumer <consumer>', { names })
    expect(await step('outbox redrive --stack <stack> --consumer <consumer> --all', { names })).toContain(
      '1 redriven',
    )
    await cloud.clock.advance('1m')
    await expectConsumerIsDone()
  },

  'consumer-undelivered': async (step) => {
    const QueueUrl = cloud.physicalId('Shop/Outbox/Idle/UndeliveredQueue')
    const attribute = (StringValue: string) => ({ DataType: 'String', StringValue })
    await queues.send(
      new SendMessageCommand({
        QueueUrl,
        MessageBody: '{ "detail": {} }',
        MessageAttributes: { ERROR_CODE: attribute('NO_PERMISSIONS'), ERROR_MESSAGE: attribute('no') },
      }),
    )
    await cloud.clock.advance('6m')
    expect(await ringing()).toContain('consumer-undelivered')
    expect(
      await step(
        'aws sqs receive-message --queue-url <consumer UndeliveredQueue> --visibility-timeout 0 --max-number-of-messages 10 --message-attribute-names All',
      ),
    ).toContain('NO_PERMISSIONS')
    await cloud.clock.advance('1m')
    await step(
      'aws sqs start-message-move-task --source-arn <consumer UndeliveredQueue ARN> --destination-arn <consumer Queue ARN>',
    )
    await cloud.clock.advance('1m')
    await expectConsumerIsDone()
  },
})

async function expectConsumerIsDone(): Promise<void> {
  for (const name of ['Queue', 'DeadLetterQueue', 'UndeliveredQueue'])
    expect(await queueLength(queues, cloud.physicalId(`Shop/Outbox/Idle/${name}`))).toBe(0)
}
