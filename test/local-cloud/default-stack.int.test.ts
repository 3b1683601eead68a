// A stack with only the defaults, a granted writer and a consumer loses neither items nor events.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent, Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { bundleFunction } from '../support/cloud/bundle-function.js'

/** The writer publishes the newest of the types. The consumer stores an item for each event. */
const FUNCTIONS = `
  import { z } from 'zod'
  import { createConsumer, defineConsumer, defineEvent, Outbox } from '../../lib/index.js'
  const types = process.env.TYPES.split(',')
  const events = types.map((type) => defineEvent(type, { version: 1, aggregateType: 'Order', schema: z.object({}) }))
  const save = ({ aggregateId }, tx) => tx.put({ Item: { pk: 'MAIL', sk: aggregateId } })
  export const handler = process.env.OUTBOX_CONSUMER_NAME
    ? createConsumer(
        defineConsumer('Mail', { events, effects: 'transaction' }),
        Object.fromEntries(types.map((type) => [type, save])),
      )
    : ({ id }) => Outbox.fromEnvironment().transact((tx) => tx.publish(events.at(-1).create({ aggregateId: id, data: {} })))`

const eventOf = (type: string) =>
  defineEvent(type, { version: 1, aggregateType: 'Order', schema: z.object({}) })

function synthesise(folder: string, types: readonly string[]): string {
  const outdir = join(folder, types.join('-'))
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const [writer, handler] = ['Orders', 'MailFunction'].map((id) =>
    handlerFunction(stack, id, {
      code: Code.fromAsset(join(folder, 'code')),
      timeout: Duration.seconds(30),
      environment: { TYPES: types.join() },
    }),
  )
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', monitoring: false })
  outbox.grantReadWrite(writer)
  const mail = defineConsumer('Mail', { events: types.map(eventOf), effects: 'transaction' })
  outbox.addConsumer(mail, { handler, inbox: { table: outbox.table } })
  outbox.table.grant(handler, 'dynamodb:PutItem')
  return app.synth().directory
}

async function setUp() {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-defaults-'))
  bundleFunction({ contents: FUNCTIONS, resolveDir: import.meta.dirname }, join(folder, 'code'))
  const cloud = await startEnforcedCloud({ assembly: synthesise(folder, ['Placed']) })
  const client = DynamoDBDocument.from(new DynamoDB(cloud.clientConfig))
  onTestFinished(async () => {
    await cloud.stop()
    client.destroy()
    await rm(folder, { recursive: true })
  })
  const TableName = cloud.physicalId('Shop/Outbox/Table')
  const items = async () => (await client.scan({ TableName })).Items ?? []
  return { folder, cloud, client, TableName, items }
}

it("TTL keeps an item with `expiresAt`, and deletes one with `obExpiresAt` and a script's idempotency record", async () => {
  const { cloud, client, TableName, items } = await setUp()
  const soon = Math.ceil(cloud.clock.now() / 1000) + 3_600
  await new Outbox({ tableName: TableName, source: 'shop', client }).transact(
    (tx) => {
      tx.put({ Item: { pk: 'MEMBERSHIP', sk: '1', expiresAt: soon } })
      tx.put({ Item: { pk: 'SESSION', sk: '1', obExpiresAt: soon } })
    },
    { idempotency: { key: 'join:1', input: null, ttlSeconds: 3_600 } },
  )
  expect(await items()).toHaveLength(3)
  await cloud.clock.skip('4d')
  const left = (await items()).filter(({ outboxItem }) => outboxItem !== 'checkpoint')
  expect(left).toMatchObject([{ pk: 'MEMBERSHIP' }])
})

it('a release that adds an event type loses no event, whichever step of it an order follows', async () => {
  const { folder, cloud, items } = await setUp()
  const ids: string[] = []
  await cloud.deploy(synthesise(folder, ['Placed', 'Booked']), {
    onChange: async ({ logicalId: id }) => {
      ids.push(id)
      await cloud.invoke('Shop/Orders', { id })
      await cloud.clock.advance('5s')
    },
  })
  await cloud.clock.advance('30s')
  expect(ids.at(-1)).toMatch(/^Orders/)
  const mailed = (await items()).filter(({ pk }) => pk === 'MAIL').map(({ sk }) => sk)
  expect(mailed.sort()).toEqual(ids.sort())
})
