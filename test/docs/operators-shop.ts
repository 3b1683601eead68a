import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { App, Stack } from 'aws-cdk-lib'
import { defineConsumer, defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { z } from 'zod'
import { registerRunningCloud } from '../../cli/commands/running-cloud.js'
import { addFunction } from '../../cli/test/commands/set-up.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { archived, packed } from '../support/archive/objects.js'

export interface Shop {
  readonly cloud: LocalCloud
  /** The cloud assembly's folder, for `--local`. */
  readonly folder: string
  readonly rowOf: (event: OutboxEvent) => Promise<Record<string, unknown>>
  /** Writes an event's row, with `change` overriding its attributes. @returns the event's ID */
  readonly write: (event: OutboxEvent, change?: Readonly<Record<string, unknown>>) => Promise<string>
  readonly deleteRow: (event: OutboxEvent) => Promise<void>
  /** Puts version 3 of an order into the dead-letter queue of `OrderList`. @returns the event's ID */
  readonly addDeadLetter: (aggregateId: string) => Promise<string>
  readonly stop: () => Promise<void>
}

const order = { version: 1, aggregateType: 'Order', schema: z.object({ total: z.number() }) } as const
const orderPlaced = defineEvent('OrderPlaced', order)
const orderPaid = defineEvent('OrderPaid', order)

export const placed = (aggregateId: string, availableAt?: Date): OutboxEvent =>
  orderPlaced.create({ aggregateId, data: { total: 20 }, availableAt })

/** Makes a row a dead letter. */
export const BROKEN = { obDetail: 'broken' }

/**
 * Creates the state that the operators' pages describe: a stack `Shop` with an archive and the consumers that they name.
 * It has two dead letters, events that wait during an EventBridge outage, events of a lost Region, and a gap in order 42.
 */
export async function startShop(): Promise<Shop> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-pages-'))
  const app = new App({ outdir: folder, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const construct = new TransactionalOutbox(stack, 'Outbox', {
    verify: false,
    source: 'shop',
    archive: true,
    monitoring: {},
  })
  construct.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }), {
    handler: addFunction(stack, 'MailHandler'),
  })
  construct.addConsumer(
    defineConsumer('OrderList', { events: [orderPaid], effects: 'transaction', order: 'fromFirst' }),
    { handler: addFunction(stack, 'OrderListHandler'), inbox: { table: construct.table } },
  )
  construct.addConsumer(defineConsumer('Shipping', { events: [orderPlaced], effects: 'repeatable' }), {
    handler: addFunction(stack, 'ShippingHandler'),
  })
  app.synth()

  const cloud = await startEnforcedCloud({ assembly: folder })
  const unregister = await registerRunningCloud(folder, cloud)
  const client = new DynamoDBClient(cloud.clientConfig)
  const sqs = new SQSClient(cloud.clientConfig)
  const outbox = new Outbox({ tableName: cloud.physicalId('Shop/Outbox/Table'), source: 'shop', client })
  const rowOf = async (event: OutboxEvent): Promise<Record<string, unknown>> =>
    (await outbox.batch().add(event).items())[0]?.Put?.Item ?? {}

  const shop: Shop = {
    cloud,
    folder,
    rowOf,
    write: async (event, change = {}) => {
      const Item = { ...(await rowOf(event)), ...change }
      await outbox.transact((tx) => tx.put({ Item }))
      return event.eventId
    },
    deleteRow: async (event) => {
      const { pk, sk } = await rowOf(event)
      await outbox.transact((tx) => tx.delete({ Key: { pk, sk } }))
    },
    addDeadLetter: async (aggregateId) => {
      const event = orderPaid.create({ aggregateId, aggregateVersion: 3, data: { total: 20 } })
      await sqs.send(
        new SendMessageCommand({
          QueueUrl: cloud.physicalId('Shop/Outbox/OrderList/DeadLetterQueue'),
          MessageBody: JSON.stringify(eventBridgeEvent(event, { source: 'shop' })),
        }),
      )
      return event.eventId
    },
    stop: async () => {
      await unregister()
      await cloud.stop()
      client.destroy()
      sqs.destroy()
      await rm(folder, { recursive: true })
    },
  }

  await fillArchive(cloud, construct.outboxName)
  await shop.write(placed('o-1'), BROKEN)
  // Dead letters are listed oldest first, so wait for this one before writing the next.
  await cloud.quiet()
  await shop.write(placed('o-2'), BROKEN)
  await shop.write(placed('o-3'))
  await shop.addDeadLetter('42')
  await cloud.quiet()

  cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'unavailable' })
  await shop.write(placed('o-4'))
  await shop.write(placed('o-5'))
  await shop.write(placed('o-6', new Date(Date.now() + 3_600_000)))
  for (const id of ['o-7', 'o-8']) await shop.write(placed(id), { obShard: 'P#eu-west-1#00' })
  return shop
}

async function fillArchive(cloud: LocalCloud, outboxName: string): Promise<void> {
  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  for (const daysAgo of [2.5, 0.5]) {
    const at = new Date(Date.now() - daysAgo * 86_400_000).toISOString()
    const events = ['o-9', 'o-10'].map((aggregateId) => {
      const { eventId, eventType } = placed(aggregateId)
      const detail = JSON.stringify({
        metadata: { eventId, context: { tenant: 'acme' } },
        data: { total: 20 },
      })
      return archived(eventId, { eventType, aggregateId, occurredAt: at, publishedAt: at, detail })
    })
    const Key = `${outboxName}/date=${at.slice(0, 10)}/hour=${at.slice(11, 13)}/1.ndjson.gz`
    const Bucket = cloud.physicalId('Shop/Outbox/Archive')
    await s3.send(new PutObjectCommand({ Bucket, Key, Body: packed(...events) }))
  }
  s3.destroy()
}
