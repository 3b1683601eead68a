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
import { defineConsumer, Outbox } from 'serverless-outbox'
import { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it } from 'vitest'
import { NOTICE_KIND, NOTICE_VERSION } from '../../lib/dead-letter/notice.js'
import { HEARTBEAT } from '../../lib/telemetry/names.js'
import { setUpCliCloud } from '../support/cli/cli-cloud.js'
import { thingHappened } from '../support/events.js'

const code = await mkdtemp(join(tmpdir(), 'outbox-forged-'))
await writeFile(join(code, 'index.mjs'), 'export const handler = () => undefined')
afterAll(() => rm(code, { recursive: true }))

const setup = await setUpCliCloud({ archive: true, monitoring: false }, (stack, outbox) => {
  const someFunction = (id: string, scope: Stack = stack): LambdaFunction =>
    new LambdaFunction(scope, id, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(code),
    })
  const everything = new PolicyStatement({ actions: ['*'], resources: ['*'] })
  // This role may do everything in the account, like a service that was given `*` in a hurry.
  someFunction('Intruder').addToRolePolicy(everything)
  outbox.grantOperate(someFunction('Operator', new Stack(stack.node.root, 'Support')))
  const shared = new EventBus(stack, 'Shared')
  const guestStack = new Stack(stack.node.root, 'Guest')
  const table = new Table(guestStack, 'Orders', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    stream: StreamViewType.NEW_IMAGE,
    timeToLiveAttribute: 'expiresAt',
  })
  table.addGlobalSecondaryIndex(OUTBOX_INDEX)
  const guest = new TransactionalOutbox(guestStack, 'Outbox', {
    source: 'guest',
    table,
    eventBus: shared,
    monitoring: false,
  })
  guest.guardEventBus()
  guest.guardTable()
  new Queue(stack, 'OtherQueue')
  const shipping = defineConsumer('Shipping', { events: [thingHappened], effects: 'repeatable' })
  outbox.addConsumer(shipping, { handler: someFunction('Handler') })
})
const { cloud } = setup

const clientsAs = async (name: string) => {
  const config = await cloud.clientConfigAs(name)
  const created = {
    events: new EventBridgeClient(config),
    items: DynamoDBDocumentClient.from(new DynamoDBClient(config)),
    queues: new SQSClient(config),
    objects: new S3Client({ ...config, forcePathStyle: true }),
  }
  const destroy = (): void => {
    for (const client of Object.values(created)) client.destroy()
  }
  return { ...created, destroy }
}
const intruder = await clientsAs('Shop/Intruder')
const operator = await clientsAs('Support/Operator')
afterAll(() => {
  intruder.destroy()
  operator.destroy()
})

const putEvent = async (
  events: EventBridgeClient,
  bus: string,
  Source: string,
): Promise<string | undefined> => {
  const EventBusName = cloud.physicalId(bus)
  const Entries = [{ EventBusName, Source, DetailType: 'ThingHappened', Detail: '{}' }]
  const response = await events.send(new PutEventsCommand({ Entries }))
  return response.Entries?.[0]?.ErrorCode
}
const sendTo = (path: string) =>
  intruder.queues.send(new SendMessageCommand({ QueueUrl: cloud.physicalId(path), MessageBody: '{}' }))

describe('a role with every permission in the account', () => {
  it('cannot publish as the outbox', async () => {
    await expect(putEvent(intruder.events, 'Shop/Outbox/EventBus', 'shop')).rejects.toThrow(/explicit deny/)
  })

  it('can publish with another source', async () => {
    expect(await putEvent(intruder.events, 'Shop/Outbox/EventBus', 'intruder')).toBeUndefined()
  })

  it('cannot publish as the outbox on an existing bus with guardEventBus, but can with another source', async () => {
    await expect(putEvent(intruder.events, 'Shop/Shared', 'guest')).rejects.toThrow(/explicit deny/)
    expect(await putEvent(intruder.events, 'Shop/Shared', 'shop')).toBeUndefined()
  })

  it.each(['DeadLetterQueue', 'RelayFailureQueue'])('cannot put a message into %s', async (queue) => {
    await expect(sendTo(`Shop/Outbox/${queue}`)).rejects.toThrow(/not authorized/)
  })

  it.each(['Outbox/RelayFailureQueue', 'Outbox/RedriveQueue', 'Outbox/Shipping/Queue'])(
    'cannot make %s the dead-letter queue of another queue, which would bypass its policy',
    async (queue) => {
      const deadLetterTargetArn = cloud.attribute(`Shop/${queue}`, 'Arn')
      const attempt = new SetQueueAttributesCommand({
        QueueUrl: cloud.physicalId('Shop/OtherQueue'),
        Attributes: { RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 1 }) },
      })
      await expect(intruder.queues.send(attempt)).rejects.toThrow(/redrive allow policy/)
    },
  )

  describe('on an existing table with guardTable', () => {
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

    it.each(Object.keys(writes('')))('cannot %s outbox rows, but can with other items', async (verb) => {
      await expect(writes('OUTBOX#Order#1')[verb]?.()).rejects.toMatchObject({
        name: 'AccessDeniedException',
      })
      await expect(writes('ORDER#1')[verb]?.()).resolves.toBeDefined()
    })
  })

  it('can send a message to an unrelated queue', async () => {
    await expect(sendTo('Shop/OtherQueue')).resolves.toBeDefined()
  })

  it.each([
    [
      'write to',
      (Bucket: string) => intruder.objects.send(new PutObjectCommand({ Bucket, Key: 'forged', Body: '{}' })),
    ],
    [
      'delete from',
      (Bucket: string) => intruder.objects.send(new DeleteObjectCommand({ Bucket, Key: 'forged' })),
    ],
  ])('cannot %s the archive', async (_, attempt) => {
    await expect(attempt(cloud.physicalId('Shop/Outbox/Archive'))).rejects.toMatchObject({
      name: expect.stringMatching(/AccessDenied/),
    })
  })
})

it('a role in another stack with grantOperate can publish as the outbox, as a replay must', async () => {
  expect(await putEvent(operator.events, 'Shop/Outbox/EventBus', 'shop')).toBeUndefined()
})

it("the guards of a shared bus and an existing table allow the outbox's events, heartbeats and marks", async () => {
  const writer = new Outbox({
    tableName: cloud.physicalId('Guest/Orders'),
    source: 'guest',
    client: setup.documents,
  })
  const event = thingHappened.create({ aggregateId: 'guest', data: { text: 'guest' } })
  await writer.transact((tx) => tx.publish(event))
  await cloud.waitForEvent(({ detailText }) => detailText.includes(event.eventId))
  await cloud.clock.advance('2m')
  expect(cloud.logLines('Guest/Outbox/Sweeper').join()).not.toContain('NotAuthorized')
  expect(cloud.events().filter(({ envelope }) => envelope['source'] === HEARTBEAT.source)).not.toEqual([])
  // The table's guard lets the relay mark it.
  const { Item } = await setup.documents.send(
    new GetCommand({
      TableName: cloud.physicalId('Guest/Orders'),
      Key: { pk: 'OUTBOX#Thing#guest', sk: event.eventId },
    }),
  )
  expect(Item).toMatchObject({ obStatus: 'PUBLISHED' })
})

it("the guards of the outbox's bus and queues allow its events and notices", async () => {
  const done = await setup.write('done')
  const dead = await setup.writeBroken('dead')
  await cloud.waitForEvent(({ detailText }) => detailText.includes(done.eventId))
  await cloud.clock.advance('3m')
  const { Messages } = await setup.queues.send(
    new ReceiveMessageCommand({ QueueUrl: setup.deadLetterQueueUrl }),
  )
  expect(Messages?.map(({ Body }) => Body).join()).toContain(dead.eventId)
})

describe('a forged message in the redrive queue', () => {
  const redrive = async (row: object, diedAt: unknown, extra: object = {}) => {
    await intruder.queues.send(
      new SendMessageCommand({
        QueueUrl: cloud.physicalId('Shop/Outbox/RedriveQueue'),
        MessageBody: JSON.stringify({ notice: NOTICE_KIND, version: NOTICE_VERSION, row, diedAt, ...extra }),
      }),
    )
    await cloud.clock.advance('3m')
  }
  const item = async (key: object): Promise<Record<string, unknown> | undefined> =>
    (await setup.documents.send(new GetCommand({ TableName: setup.tableName, Key: { ...key } }))).Item

  it('redrives a dead event with the detail of its row, not the detail in the message', async () => {
    const event = await setup.writeBroken('redriven')
    const key = { pk: 'OUTBOX#Thing#redriven', sk: event.eventId }
    await cloud.clock.advance('3m')
    const dead = await item(key)
    expect(dead).toMatchObject({ obStatus: 'DEAD' })
    await setup.repair(event)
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
      'a published event',
      async () => {
        const { eventId } = await setup.write('delivered')
        await cloud.clock.advance('1m')
        return { pk: 'OUTBOX#Thing#delivered', sk: eventId }
      },
    ],
  ])('does not change %s', async (_, target) => {
    const key = await target()
    if (key.pk.startsWith('ORDER'))
      await setup.documents.send(
        new PutCommand({ TableName: setup.tableName, Item: { ...key, status: 'placed' } }),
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
