import { readFileSync } from 'node:fs'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { type App, Duration, Stack } from 'aws-cdk-lib'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { backfillOrders } from '../../examples/recipes/backfill/backfill-orders.js'
import { orderBackfilled, orderList, orderPaid } from '../../examples/recipes/backfill/definitions.js'
import { importProducts } from '../../examples/recipes/bulk-import/import-products.js'
import { parcelSent, repair } from '../../examples/recipes/repair/definitions.js'
import { systemClock } from '../../lib/util/clock.js'
import { runCli } from '../support/cli/run-cli.js'
import { itemsOf, setUpRecipes, synth } from './set-up.js'

function addFunction(stack: Stack, id: string, file: string): NodejsFunction {
  return new NodejsFunction(stack, id, {
    entry: `examples/recipes/${file}`,
    runtime: Runtime.NODEJS_24_X,
    memorySize: 256,
    timeout: Duration.seconds(30),
    bundling: { bundleAwsSDK: true, mainFields: ['module', 'main'] },
  })
}

function addShop(app: App): TransactionalOutbox {
  const stack = new Stack(app, 'Shop')
  const construct = new TransactionalOutbox(stack, 'Outbox', { source: 'shop' })
  const handler = addFunction(stack, 'List', 'backfill/order-list.ts')
  construct.addConsumer(orderList, { handler, inbox: { table: construct.table } })
  construct.table.grant(handler, 'dynamodb:UpdateItem')
  return construct
}

function addShopWithRepair(app: App): void {
  const construct = addShop(app)
  const handler = addFunction(Stack.of(construct), 'Repair', 'repair/repair.ts')
  construct.addConsumer(repair, { handler })
  construct.grantReadWrite(handler)
}

const cloud = await setUpRecipes(addShop)
const client = new DynamoDBClient(cloud.clientConfig)
const db = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))
const TableName = cloud.physicalId('Shop/Outbox/Table')
const outbox = new Outbox({ client, clock: cloud.clock, source: 'shop', tableName: TableName })

afterAll(async () => {
  client.destroy()
  db.destroy()
  await cloud.stop()
})

/** The aggregate's ID of each event of this type on the bus, sorted. */
async function listPublished(type: string): Promise<string[]> {
  await cloud.quiet()
  const events = cloud.events().map(({ detailText }) => JSON.parse(detailText).metadata)
  const distinct = new Map(
    events.filter((one) => one?.eventType === type).map((one) => [one.eventId, one.aggregateId]),
  )
  return [...distinct.values()].sort()
}

async function readItem(kind: string, id: string): Promise<Record<string, unknown> | undefined> {
  return (await db.get({ TableName, Key: { pk: `${kind}#${id}`, sk: kind } })).Item
}

async function putItem(kind: string, id: string, fields: object): Promise<void> {
  await db.put({ TableName, Item: { pk: `${kind}#${id}`, sk: kind, ...fields } })
}

describe('a bulk import', () => {
  it('goes on after a failure, and saves each product and its event once', async () => {
    const products = Array.from({ length: 90 }, (_, index) => ({ sku: `p${index}`, cents: index }))
    const withTypo = products.with(50, { sku: 'p50', cents: 'fifty' as never })
    await expect(importProducts(outbox, 'spring', withTypo)).rejects.toMatchObject({ code: 'INVALID_EVENT' })
    expect(await itemsOf(cloud, 'Shop', 'PRODUCT')).toHaveLength(40)

    await importProducts(outbox, 'spring', products)
    expect(await itemsOf(cloud, 'Shop', 'PRODUCT')).toHaveLength(90)
    expect(await listPublished('ProductImported')).toEqual(products.map(({ sku }) => sku).sort())
  })

  it('fails if a saved part has changed, or a product exists', async () => {
    await importProducts(outbox, 'summer', [{ sku: 'mug', cents: 1 }])
    const changed = [{ sku: 'mug', cents: 2 }]
    await expect(importProducts(outbox, 'summer', changed)).rejects.toMatchObject({
      code: 'IDEMPOTENCY_KEY_REUSED',
    })
    await expect(importProducts(outbox, 'autumn', changed)).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
    })
  })
})

describe('a backfill', () => {
  const backfill = (): Promise<void> => backfillOrders({ outbox, db, TableName, backfillId: 'list' })

  it('gives the view each old order once, and later events follow', async () => {
    await putItem('ORDER', 'a', { total: 1 })
    await putItem('ORDER', 'b', { total: 2, paid: true, version: 7 })
    await backfill()
    await backfill()
    expect(await listPublished('OrderBackfilled')).toEqual(['a', 'b'])
    expect(await readItem('ORDER', 'b')).toMatchObject({ version: 8 })
    expect(await readItem('LIST', 'b')).toMatchObject({ total: 2, paid: true })

    await outbox.transact((tx) =>
      tx.publish(orderPaid.create({ aggregateId: 'a', aggregateVersion: 2, data: {} })),
    )
    await cloud.quiet()
    expect(await readItem('LIST', 'a')).toMatchObject({ total: 1, paid: true })
  })

  it('reads an order again if a writer changes it before the commit', async () => {
    await putItem('ORDER', 'c', { total: 3 })
    const remove = cloud.intercept(async ({ operation }, next) => {
      if (operation !== 'TransactWriteItems') return next()
      remove()
      await putItem('ORDER', 'c', { total: 3, paid: true, version: 1 })
      return next()
    })
    await backfill()
    await cloud.quiet()
    expect(await readItem('ORDER', 'c')).toMatchObject({ version: 2 })
    expect(await readItem('LIST', 'c')).toMatchObject({ total: 3, paid: true })
  })

  it('keeps a payment that overtakes the backfill, and still gets the total', async () => {
    const events = [
      orderPaid.create({ aggregateId: 'd', aggregateVersion: 5, data: {} }),
      orderBackfilled.create({ aggregateId: 'd', aggregateVersion: 4, data: { total: 4, paid: false } }),
    ]
    for (const event of events) {
      await outbox.transact((tx) => tx.publish(event))
      await cloud.quiet()
    }
    expect(await readItem('LIST', 'd')).toMatchObject({ total: 4, paid: true })
  })
})

describe('a repair', () => {
  async function runReplayOfPage(): Promise<void> {
    vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
    const now = vi.spyOn(systemClock, 'now').mockImplementation(() => cloud.clock.now())
    onTestFinished(() => now.mockRestore())
    const [, command = ''] =
      /`npx outbox (replay [^`]+)`/.exec(readFileSync('docs/recipes/repair.md', 'utf8')) ?? []
    const target = ['--endpoint-url', cloud.endpoint, '--region', cloud.region]
    const { code, error } = await runCli([...command.split(' '), ...target, '--yes'])
    expect(code, error).toBe(0)
  }

  it('corrects only the wrong invoices, even if their events are a day older than the bug', async () => {
    const postages = { wrong: 5, right: 5, waiting: 5, edited: 5, free: 0 }
    await outbox.transact((tx) => {
      for (const [aggregateId, postage] of Object.entries(postages))
        tx.publish(parcelSent.create({ aggregateId, data: { price: 20, postage } }))
    })
    await cloud.quiet()
    cloud.clock.jump('26h')
    for (const [id, amount] of Object.entries({ wrong: 20, right: 25, edited: 10, free: 20 }))
      await putItem('INVOICE', id, { amount })

    await cloud.deploy(synth(addShopWithRepair))
    await runReplayOfPage()

    expect(await listPublished('InvoiceCorrected')).toEqual(['wrong'])
    const invoices = await Promise.all(Object.keys(postages).map((id) => readItem('INVOICE', id)))
    expect(invoices.map((invoice) => invoice?.['amount'])).toEqual([25, 25, undefined, 10, 20])
  })
})
