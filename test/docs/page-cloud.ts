import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { App, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { z } from 'zod'
import { registerRunningCloud } from '../../lib/cli/local/running-cloud.js'
import { archived, packed } from '../support/archive/objects.js'
import { startEnforcedCloud } from '../support/cloud/enforced-cloud.js'

export interface PageCloud {
  readonly cloud: LocalCloud
  /** Of the cloud assembly, for `--local`. */
  readonly folder: string
  readonly stop: () => Promise<void>
}

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
const create = (aggregateId: string, availableAt?: Date): OutboxEvent =>
  orderPlaced.create({ aggregateId, data: { total: 20 }, availableAt })

/**
 * What operators' pages tell of: a stack `Shop` with an archive and a consumer `Shipping`, two dead letters, an outage of
 * EventBridge with events that wait for its end, and others of a Region that is lost.
 */
export async function pageCloud(): Promise<PageCloud> {
  const base = await mkdtemp(join(tmpdir(), 'outbox-pages-'))
  const folder = join(base, 'cdk.out')
  const code = join(base, 'shipping')
  await mkdir(code)
  await writeFile(join(code, 'index.mjs'), 'export const handler = async () => undefined')
  const app = new App({ outdir: folder, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const construct = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', archive: true })
  const handler = new LambdaFunction(stack, 'ShippingHandler', {
    runtime: Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: Code.fromAsset(code),
  })
  construct.addConsumer('Shipping', { events: [orderPlaced], handler })
  app.synth()

  const cloud = await startEnforcedCloud({ assembly: folder })
  const forget = await registerRunningCloud(folder, cloud)
  const client = new DynamoDBClient(cloud.clientConfig)
  const outbox = new Outbox({ tableName: cloud.physicalId('Shop/Outbox/Table'), source: 'shop', client })
  /** With other attributes than it was born with. */
  const write = async (event: OutboxEvent, change: Readonly<Record<string, unknown>> = {}): Promise<void> => {
    const [item] = await outbox.batch().add(event).items()
    await outbox.transact((tx) => tx.put({ Item: { ...item?.Put?.Item, ...change } }))
  }

  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  for (const daysAgo of [2.5, 0.5]) {
    const at = new Date(Date.now() - daysAgo * 86_400_000).toISOString()
    const events = ['o-9', 'o-10'].map((aggregateId) => {
      const { eventId, eventType } = create(aggregateId)
      const detail = JSON.stringify({
        metadata: { eventId, context: { tenant: 'acme' } },
        data: { total: 20 },
      })
      return archived(eventId, { eventType, aggregateId, occurredAt: at, publishedAt: at, detail })
    })
    const Key = `${construct.outboxName}/date=${at.slice(0, 10)}/hour=${at.slice(11, 13)}/1.ndjson.gz`
    const Bucket = cloud.physicalId('Shop/Outbox/Archive')
    await s3.send(new PutObjectCommand({ Bucket, Key, Body: packed(...events) }))
  }
  s3.destroy()

  await write(create('o-1'), { obDetail: 'broken' })
  // What dies first is listed first.
  await cloud.quiet()
  await write(create('o-2'), { obDetail: 'broken' })
  await write(create('o-3'))
  await cloud.quiet()

  cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'unavailable' })
  await write(create('o-4'))
  await write(create('o-5'))
  await write(create('o-6', new Date(Date.now() + 3_600_000)))
  for (const id of ['o-7', 'o-8']) await write(create(id), { obShard: 'P#eu-west-1#00' })
  return {
    cloud,
    folder,
    stop: async () => {
      await forget()
      await cloud.stop()
      client.destroy()
      await rm(base, { recursive: true })
    },
  }
}
