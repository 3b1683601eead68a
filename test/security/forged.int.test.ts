import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import {
  ReceiveMessageCommand,
  SendMessageCommand,
  SetQueueAttributesCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import {
  BatchWriteCommand,
  DeleteCommand,
  DynamoDBDocumentClient,
  GetCommand,
  PutCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'
import { Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { Outbox } from 'serverless-outbox'
import { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it } from 'vitest'
import { NOTICE_KIND, NOTICE_VERSION } from '../../lib/dead-letter/notice.js'
import { HEARTBEAT } from '../../lib/telemetry/names.js'
import { setUpCliCloud } from '../support/cli/cli-cloud.js'
import { thingHappened } from '../support/events.js'

const code = await mkdtemp(join(tmpdir(), 'outbox-forged-'))
await writeFile(join(code, 'index.mjs'), 'export const handler = () => undefined')
afterAll(() => rm(code, { recursive: true }))

/** Every right on everything of the account, as a service has that was given `*` in a hurry. */
const fixture = await setUpCliCloud({ archive: true, monitoring: false }, (stack, outbox) => {
  const someFunction = (id: string, scope: Stack = stack): LambdaFunction =>
    new LambdaFunction(scope, id, {
      runtime: Runtime.NODEJS_24_X,
      handler: 'index.handler',
      code: Code.fromAsset(code),
    })
  const everything = new PolicyStatement({ actions: ['*'], resources: ['*'] })
  someFunction('Intruder').addToRolePolicy(everything)
  outbox.grantOperate(someFunction('Operator', new Stack(stack.node.root, 'Desk')))
  const shared = new EventBus(stack, 'Shared')
  const there = new Stack(stack.node.root, 'Guest')
  const table = new Table(there, 'Orders', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    stream: StreamViewType.NEW_IMAGE,
    timeToLiveAttribute: 'expiresAt',
  })
  table.addGlobalSecondaryIndex(OUTBOX_INDEX)
  const guest = new TransactionalOutbox(there, 'Outbox', {
    source: 'guest',
    table,
    eventBus: shared,
    monitoring: false,
  })
  guest.guardEventBus()
  guest.guardTable()
  new Queue(stack, 'Beside')
  outbox.addConsumer('Shipping', { events: ['ThingHappened'], handler: someFunction('Handler') })
})
const { cloud } = fixture

const clients = async (name: string) => {
  const config = await cloud.clientConfigAs(name)
  const made = {
    events: new EventBridgeClient(config),
    items: DynamoDBDocumentClient.from(new DynamoDBClient(config)),
    queues: new SQSClient(config),
    objects: new S3Client({ ...config, forcePathStyle: true }),
  }
  const destroy = (): void => {
    for (const client of Object.values(made)) client.destroy()
  }
  return { ...made, destroy }
}
const intruder = await clients('Shop/Intruder')
const operator = await clients('Desk/Operator')
afterAll(() => {
  intruder.destroy()
  operator.destroy()
})

const put = async (events: EventBridgeClient, bus: string, Source: string): Promise<string | undefined> => {
  const EventBusName = cloud.physicalId(bus)
  const Entries = [{ EventBusName, Source, DetailType: 'ThingHappened', Detail: '{}' }]
  const answer = await events.send(new PutEventsCommand({ Entries }))
  return answer.Entries?.[0]?.ErrorCode
}
const send = (path: string) =>
  intruder.queues.send(new SendMessageCommand({ QueueUrl: cloud.physicalId(path), MessageBody: '{}' }))

describe('a role with every right of the account', () => {
  it('cannot publish as the outbox', async () => {
    await expect(put(intruder.events, 'Shop/Outbox/EventBus', 'shop')).rejects.toThrow(/explicit deny/)
  })

  it('may publish what is its own', async () => {
    expect(await put(intruder.events, 'Shop/Outbox/EventBus', 'intruder')).toBeUndefined()
  })

  it('cannot publish as the outbox on a bus of yours that is guarded, and may as others', async () => {
    await expect(put(intruder.events, 'Shop/Shared', 'guest')).rejects.toThrow(/explicit deny/)
    expect(await put(intruder.events, 'Shop/Shared', 'shop')).toBeUndefined()
  })

  it.each(['DeadLetterQueue', 'RelayFailureQueue'])('cannot put a message into %s', async (queue) => {
    await expect(send(`Shop/Outbox/${queue}`)).rejects.toThrow(/not authorized/)
  })

  it.each(['Outbox/RelayFailureQueue', 'Outbox/RedriveQueue', 'Outbox/Shipping/Queue'])(
    'cannot have SQS put its dead letters into %s, which asks nobody',
    async (queue) => {
      const deadLetterTargetArn = cloud.attribute(`Shop/${queue}`, 'Arn')
      const attempt = new SetQueueAttributesCommand({
        QueueUrl: cloud.physicalId('Shop/Beside'),
        Attributes: { RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 1 }) },
      })
      await expect(intruder.queues.send(attempt)).rejects.toThrow(/redrive allow policy/)
    },
  )

  describe('on a table of yours that is guarded', () => {
    const TableName = cloud.physicalId('Guest/Orders')
    const writes = (pk: string): Readonly<Record<string, () => Promise<unknown>>> => {
      const Item = { pk, sk: '1' }
      return {
        put: () => intruder.items.send(new PutCommand({ TableName, Item })),
        'batch put': () =>
          intruder.items.send(
            new BatchWriteCommand({ RequestItems: { [TableName]: [{ PutRequest: { Item } }] } }),
          ),
        update: () => intruder.items.send(new UpdateCommand({ TableName, Key: Item })),
        delete: () => intruder.items.send(new DeleteCommand({ TableName, Key: Item })),
      }
    }

    it.each(Object.keys(writes('')))('cannot %s events, and may do so with aggregates', async (verb) => {
      await expect(writes('OUTBOX#Order#1')[verb]?.()).rejects.toMatchObject({
        name: 'AccessDeniedException',
      })
      await expect(writes('ORDER#1')[verb]?.()).resolves.toBeDefined()
    })
  })

  it('may put one into a queue beside', async () => {
    await expect(send('Shop/Beside')).resolves.toBeDefined()
  })

  it.each([
    ['write into', (Bucket: string) => new PutObjectCommand({ Bucket, Key: 'forged', Body: '{}' })],
    ['delete from', (Bucket: string) => new DeleteObjectCommand({ Bucket, Key: 'forged' })],
  ])('cannot %s the archive', async (_, command) => {
    const attempt = command(cloud.physicalId('Shop/Outbox/Archive'))
    await expect(
      attempt instanceof PutObjectCommand ? intruder.objects.send(attempt) : intruder.objects.send(attempt),
    ).rejects.toMatchObject({ name: expect.stringMatching(/AccessDenied/) })
  })
})

it('a role of another stack that may operate the outbox publishes as it: a replay does', async () => {
  expect(await put(operator.events, 'Shop/Outbox/EventBus', 'shop')).toBeUndefined()
})

it('an outbox on a guarded bus that it shares publishes its events, and its heartbeats are admitted', async () => {
  const writer = new Outbox({
    tableName: cloud.physicalId('Guest/Orders'),
    source: 'guest',
    client: fixture.documents,
  })
  const event = thingHappened.create({ aggregateId: 'guest', data: { text: 'guest' } })
  await writer.transact((tx) => tx.publish(event))
  await cloud.waitForEvent(({ detailText }) => detailText.includes(event.eventId))
  await cloud.clock.advance('2m')
  expect(cloud.logLines('Guest/Outbox/Sweeper').join()).not.toContain('NotAuthorized')
  expect(cloud.events().filter(({ envelope }) => envelope['source'] === HEARTBEAT.source)).not.toEqual([])
  // The table's guard lets the relay mark it.
  const { Item } = await fixture.documents.send(
    new GetCommand({
      TableName: cloud.physicalId('Guest/Orders'),
      Key: { pk: 'OUTBOX#Thing#guest', sk: event.eventId },
    }),
  )
  expect(Item).toMatchObject({ obStatus: 'PUBLISHED' })
})

it('what the outbox itself publishes comes through, and its notices are sent', async () => {
  const done = await fixture.write('done')
  const dead = await fixture.writeBroken('dead')
  await cloud.waitForEvent(({ detailText }) => detailText.includes(done.eventId))
  await cloud.clock.advance('3m')
  const { Messages } = await fixture.queues.send(
    new ReceiveMessageCommand({ QueueUrl: fixture.deadLetterQueueUrl }),
  )
  expect(Messages?.map(({ Body }) => Body).join()).toContain(dead.eventId)
})

describe('a message that somebody forged for the redrive queue', () => {
  const redrive = async (row: object, diedAt: unknown, more: object = {}) => {
    await intruder.queues.send(
      new SendMessageCommand({
        QueueUrl: cloud.physicalId('Shop/Outbox/RedriveQueue'),
        MessageBody: JSON.stringify({ notice: NOTICE_KIND, version: NOTICE_VERSION, row, diedAt, ...more }),
      }),
    )
    await cloud.clock.advance('3m')
  }
  const item = async (key: object): Promise<Record<string, unknown> | undefined> =>
    (await fixture.documents.send(new GetCommand({ TableName: fixture.tableName, Key: { ...key } }))).Item

  it('brings back a dead event with the bytes that its row has, whatever the message says it is', async () => {
    const event = await fixture.writeBroken('redriven')
    const key = { pk: 'OUTBOX#Thing#redriven', sk: event.eventId }
    await cloud.clock.advance('3m')
    const dead = await item(key)
    expect(dead).toMatchObject({ obStatus: 'DEAD' })
    await fixture.repair(event)
    const whole = (await item(key))?.['obDetail']
    await redrive({ partitionKey: key.pk, sortKey: key.sk }, dead?.['obDiedAt'], {
      event: { detail: '{"forged":true}' },
    })
    expect(await item(key)).toMatchObject({ obStatus: 'PUBLISHED', obDetail: whole })
    expect(
      cloud
        .events()
        .map(({ detailText }) => detailText)
        .join(),
    ).not.toContain('forged')
  })

  it.each([
    ['an aggregate', async () => ({ pk: 'ORDER#1', sk: '1' })],
    [
      'an event that is delivered',
      async () => {
        const { eventId } = await fixture.write('delivered')
        await cloud.clock.advance('1m')
        return { pk: 'OUTBOX#Thing#delivered', sk: eventId }
      },
    ],
  ])('changes nothing of %s', async (_, target) => {
    const key = await target()
    if (key.pk.startsWith('ORDER'))
      await fixture.documents.send(
        new PutCommand({ TableName: fixture.tableName, Item: { ...key, status: 'placed' } }),
      )
    const before = await item(key)
    expect(before).toBeDefined()
    await redrive(
      { partitionKey: key.pk, sortKey: key.sk },
      `${new Date(cloud.clock.now()).toISOString()}#0badcafe`,
    )
    expect(await item(key)).toEqual(before)
  })
})
