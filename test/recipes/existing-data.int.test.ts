import { readFileSync } from 'node:fs'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { type App, Duration, type Stack } from 'aws-cdk-lib'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Outbox, withoutOutboxItems } from 'serverless-outbox'
import { AwsError } from 'serverless-outbox/local'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { skipWaits } from '../../cli/test/commands/skip-waits.js'
import { backfillOrders } from '../../examples/recipes/backfill/backfill-orders.js'
import { orderBackfilled, orderPaid } from '../../examples/recipes/backfill/definitions.js'
import { addOrderList } from '../../examples/recipes/backfill/stack.js'
import { importProducts } from '../../examples/recipes/bulk-import/import-products.js'
import { pointsEarned } from '../../examples/recipes/rebuild-a-view/definitions.js'
import { addBalances } from '../../examples/recipes/rebuild-a-view/stack.js'
import { parcelSent } from '../../examples/recipes/repair/definitions.js'
import { addRepair } from '../../examples/recipes/repair/stack.js'
import { addGuideStack, type GuideStack } from '../patterns/guide-stack.js'
import { checkoutPath } from '../support/checkout-path.js'
import { runCli } from '../support/cli/run-cli.js'
import { itemsOf, setUpRecipes, synth } from './set-up.js'

function addFunction(stack: Stack, id: string, file: string): NodejsFunction {
  return new NodejsFunction(stack, id, {
    entry: checkoutPath(`examples/recipes/${file}`),
    runtime: Runtime.NODEJS_26_X,
    memorySize: 256,
    timeout: Duration.seconds(30),
    bundling: { bundleAwsSDK: true, mainFields: ['module', 'main'] },
  })
}

function addShop(app: App, archive = true): GuideStack {
  const shop = addGuideStack(app, { source: 'shop', archive })
  addOrderList(shop.outbox, shop.outbox.table, addFunction(shop.stack, 'List', 'backfill/order-list.ts'))
  return shop
}

function addShopWithRepair(app: App): void {
  const shop = addShop(app)
  addRepair(shop.outbox, shop.table, addFunction(shop.stack, 'Repair', 'repair/repair.ts'))
}

function addShopWithNewView(app: App, archive = true): void {
  const shop = addShop(app, archive)
  addBalances(shop.stack, shop.outbox, addFunction(shop.stack, 'Balances', 'rebuild-a-view/balances.ts'))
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

async function readItem(
  kind: string,
  id: string,
  table = TableName,
): Promise<Record<string, unknown> | undefined> {
  return (await db.get({ TableName: table, Key: { pk: `${kind}#${id}`, sk: kind } })).Item
}

async function putItem(kind: string, id: string, fields: object, table = TableName): Promise<void> {
  await db.put({ TableName: table, Item: { pk: `${kind}#${id}`, sk: kind, ...fields } })
}

describe('a bulk import', () => {
  it('names an invalid product, goes on after its correction, and saves each product and its event once', async () => {
    const products = Array.from({ length: 90 }, (_, index) => ({ sku: `p${index}`, cents: index }))
    const withTypo = products.with(50, { sku: 'p50', cents: 'fifty' as never })
    await expect(importProducts(outbox, 'spring', withTypo)).rejects.toThrow(/"p50".*data\.cents/)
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
      details: { item: { pk: 'PRODUCT#mug' } },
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

  it('finishes although each run ends after it has read three orders', async () => {
    const ids = ['e', 'f', 'g', 'h', 'i', 'j', 'k']
    for (const id of ids) await putItem('ORDER', id, { total: 5 })
    const get = db.get.bind(db)
    const reads = vi.spyOn(db, 'get').mockImplementation((input) => {
      if (reads.mock.calls.length > 3) throw new Error('Out of time')
      return get(input)
    })
    onTestFinished(() => reads.mockRestore())
    for (let run = 0; run < 2; run += 1) {
      await expect(backfill()).rejects.toThrow('Out of time')
      reads.mockClear()
    }
    await backfill()
    expect((await listPublished('OrderBackfilled')).filter((id) => ids.includes(id))).toEqual(ids)
  })

  it.each([
    ['corrected', { total: 6 }, ['corrected']],
    ['left-out', { total: '6', backfillId: 'list' }, []],
  ])(
    'names an order that does not fit the schema, and goes on once it is %s',
    async (id, fields, published) => {
      const others = [1, 2, 3].map((number) => `${id}-${number}`)
      for (const other of others) await putItem('ORDER', other, { total: 6 })
      await putItem('ORDER', id, { total: '6' })
      const error = await backfill().catch(String)

      await putItem('ORDER', id, fields)
      await backfill()
      expect(error).toContain(`{"pk":"ORDER#${id}","sk":"ORDER"}`)
      expect(error).toContain('data.total')
      const backfilled = await listPublished('OrderBackfilled')
      expect(backfilled.filter((one) => one.startsWith(id))).toEqual([...published, ...others])
    },
  )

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

/** Runs the page's first command of this name, at the cloud's time. */
function runCommandOf(page: string, name: string, ...flags: string[]): ReturnType<typeof runCli> {
  vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
  skipWaits(() => cloud.clock.now())
  const text = readFileSync(checkoutPath(`examples/recipes/${page}/README.md`), 'utf8')
  const [, command = ''] = new RegExp(`npx outbox (${name} [^\`\n]+)`).exec(text) ?? []
  const words = command.split(' ').filter((word) => word !== '<eventId>')
  return runCli([...words, ...flags, '--endpoint-url', cloud.endpoint, '--region', cloud.region])
}

describe('a repair', () => {
  it('corrects only the wrong invoices, even if their events are a day older than the bug', async () => {
    const postages = { wrong: 5, right: 5, deleted: 5, edited: 5, free: 0 }
    const events = Object.entries(postages).map(([aggregateId, postage]) =>
      parcelSent.create({ aggregateId, data: { price: 20, postage } }),
    )
    await outbox.transact((tx) => tx.publish(...events))
    await cloud.quiet()
    cloud.clock.jump('26h')
    const invoiceTable = cloud.physicalId('Shop/Table')
    for (const [id, amount] of Object.entries({ wrong: 20, right: 25, edited: 10, free: 20 }))
      await putItem('INVOICE', id, { amount }, invoiceTable)

    await cloud.deploy(synth(addShopWithRepair))
    expect(await runCommandOf('repair', 'replay', '--yes')).toMatchObject({ code: 0 })

    expect(await listPublished('InvoiceCorrected')).toEqual(['wrong'])
    const invoices = await Promise.all(
      Object.keys(postages).map((id) => readItem('INVOICE', id, invoiceTable)),
    )
    expect(invoices.map((invoice) => invoice?.['amount'])).toEqual([25, 25, undefined, 10, 20])

    await cloud.clock.advance('10m')
    const { out } = await runCommandOf('repair', 'list')
    const dead = events.filter(({ eventId }) => out.includes(eventId))
    expect(dead).toMatchObject([{ aggregateId: 'deleted' }])
    expect(await runCommandOf('repair', 'drop', String(dead[0]?.eventId), '--yes')).toMatchObject({ code: 0 })
  })
})

describe('the rebuild of a view', () => {
  async function earn(aggregateId: string, aggregateVersion: number, points: number): Promise<void> {
    await outbox.transact((tx) =>
      tx.publish(pointsEarned.create({ aggregateId, aggregateVersion, data: { points } })),
    )
    await cloud.clock.advance('1m')
  }

  async function countReplayed(): Promise<number> {
    const { code, out, error } = await runCommandOf('rebuild-a-view', 'replay', '--yes', '--json')
    expect(code, error).toBe(0)
    expect(error).toContain('other code or a former inbox may have handled the events')
    expect(error).not.toContain('left out')
    await cloud.clock.advance('16m')
    return JSON.parse(out).sent
  }

  it('has a replay that sends nothing only when the view has the archived, the recent and the new events', async () => {
    await earn('ann', 1, 100)
    await earn('bo', 1, 7)
    cloud.clock.jump('8d')
    await cloud.invoke('Shop/Outbox/Sweeper', {})
    expect(JSON.stringify((await db.scan({ TableName })).Items)).not.toContain('PointsEarned')
    await earn('ann', 2, 20)
    await cloud.deploy(synth(addShopWithNewView))
    await earn('ann', 3, 3)

    const endFailure = cloud.intercept(({ operation, input }, next) => {
      if (operation !== 'TransactWriteItems' || !JSON.stringify(input).includes('CUSTOMER#bo')) return next()
      throw new AwsError('InjectedFailure', 'The test has failed this write.')
    })
    expect(await countReplayed()).toBe(4)
    endFailure()
    expect(await countReplayed()).toBe(1)
    expect(await countReplayed()).toBe(0)

    const view = await db.scan(withoutOutboxItems({ TableName: cloud.physicalId('Shop/BalancesV2Table') }))
    const balances = view.Items?.map(({ pk, points, lastEarned }) => [pk, points, lastEarned])
    expect(balances?.sort()).toEqual([
      ['CUSTOMER#ann', 123, 3],
      ['CUSTOMER#bo', 7, 7],
    ])
  })

  it('has a replay that fails if the outbox has no archive', async () => {
    await cloud.deploy(synth((app) => addShopWithNewView(app, false)))
    const { code, error } = await runCommandOf('rebuild-a-view', 'replay', '--yes')
    expect(error).toContain('has no archive')
    expect(code).not.toBe(0)
  })
})
