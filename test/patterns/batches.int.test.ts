// The page's stock, and a revenue for each tenant, under the same kinds of traffic. Every event arrives twice.

import { SQS } from '@aws-sdk/client-sqs'
import { App, Duration } from 'aws-cdk-lib'
import type { ConsumerDefinition } from 'serverless-outbox'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { signIn } from '../../cli/test/commands/set-up.js'
import { waitInCloudTime } from '../../cli/test/commands/skip-waits.js'
import { orderPlaced, reservations, STOCK } from '../docs/contexts/docs/batches.js'
import { sampleWith } from '../docs/stack-samples.js'
import { runInShop } from '../support/cli/run-cli.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { sold, tenants, tenantsWithoutBatch } from './batches-shop.js'
import { addGuideStack, pageFunction } from './guide-stack.js'

const IMPORTS = `import * as library from 'serverless-outbox'
import { addRevenue, tenants, tenantsWithoutBatch, withFaults } from './batches-shop.js'
import { Outbox, reservations, STOCK, stockRefused, stockReserved, TableName } from '../docs/contexts/docs/batches.js'
const createConsumer = (definition, handle, options) => library.createConsumer(definition, withFaults(handle), options)
`
const TENANTS = `const options = { outbox: Outbox.fromEnvironment() }
export const handler = process.env.IS_SINGLE
  ? library.createConsumer(tenantsWithoutBatch, { Sold: (event, tx) => addRevenue([event], tx) }, options)
  : createConsumer(tenants, addRevenue, options)`

const PRODUCT = { ...STOCK, name: 'Mug', cents: 30 }

function define(app: App, variables: { HAS_BUG?: 'yes'; IS_SINGLE?: 'yes' } = {}): void {
  const { stack, outbox, table } = addGuideStack(app)
  const consumers: [ConsumerDefinition, string][] = [
    [variables.IS_SINGLE ? tenantsWithoutBatch : tenants, TENANTS],
    [reservations, sampleWith('docs/batches.md', 'cause: order')],
  ]
  for (const [definition, code] of consumers) {
    const handler = pageFunction(stack, definition.name, IMPORTS + code).addEnvironment(
      'TABLE_NAME',
      table.tableName,
    )
    for (const [name, value] of Object.entries(variables)) handler.addEnvironment(name, value)
    outbox.addConsumer(definition, {
      handler,
      inbox: { table },
      retry: { giveUpAfter: Duration.minutes(30) },
    })
    outbox.grantWrite(handler)
    table.grantReadWriteData(handler)
  }
}

const weekend = await setUpBadWeekend((app) => define(app))
const { cloud } = weekend
const sqs = new SQS(cloud.clientConfig)
afterAll(() => sqs.destroy())

async function deploy(variables: Parameters<typeof define>[1]): Promise<void> {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  define(app, variables)
  await cloud.deploy(app.synth().directory)
}

const idsOf = (name: string, length: number): string[] =>
  Array.from({ length }, (_, index) => `${name}-${index}`)

/** Each order buys one unit, for 30 cents. The orders of a test alternate between two tenants of its own. */
async function place(name: string, ids: string[]): Promise<void> {
  for (let start = 0; start < ids.length; start += 50)
    await weekend.transact((tx) => {
      for (const aggregateId of ids.slice(start, start + 50)) {
        const data = { tenant: `${name}-${Number(aggregateId.split('-').at(-1)) % 2}`, cents: 30 }
        const order = { aggregateId, correlationId: aggregateId }
        tx.publish(orderPlaced.create({ ...order, data: {} }), sold.create({ ...order, data }))
      }
    })
}

/** Expects one answer for each of these orders, in its own flow, and the exact stock and revenue. */
async function expectExact(name: string, ids: string[], stock: number): Promise<void> {
  const answers = (type: string) =>
    weekend.published(type).filter(({ metadata }) => metadata.aggregateId.startsWith(name))
  const flows = [...answers('StockReserved'), ...answers('StockRefused')].map(({ metadata }) => [
    metadata.aggregateId,
    Reflect.get(metadata, 'correlationId'),
  ])
  expect(flows.sort()).toEqual(ids.map((id) => [id, id]).sort())
  expect(answers('StockReserved')).toHaveLength(stock)
  expect(await weekend.items('STOCK')).toMatchObject([{ ...PRODUCT, left: 0 }])
  const cents = 15 * ids.length
  expect(await weekend.items(`TENANT#${name}`)).toMatchObject([{ cents }, { cents }])
  expect(answers('ThresholdReached')).toHaveLength(cents >= 1_000 ? 2 : 0)
}

/** The number of inbox records in each commit of the stock's consumer, from now on. */
function watchCommits(): number[] {
  const sizes: number[] = []
  const name = cloud.logicalId('Shop/Reservations')
  onTestFinished(
    cloud.listen({
      onCall: ({ caller, operation, input, errorCode }) => {
        if (caller.name === name && operation === 'TransactWriteItems' && errorCode === undefined)
          sizes.push(JSON.stringify(input).split('INBOX#').length - 1)
      },
    }),
  )
  return sizes
}

async function countDeadLetters(): Promise<number[]> {
  const count = async ({ name }: ConsumerDefinition): Promise<number> => {
    const QueueUrl = cloud.physicalId(`Shop/Outbox/${name}/DeadLetterQueue`)
    const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] })
    return (
      Number(Attributes?.ApproximateNumberOfMessages) +
      Number(Attributes?.ApproximateNumberOfMessagesNotVisible)
    )
  }
  return Promise.all([tenants, reservations].map(count))
}

const fillStock = (left: number) => weekend.put({ ...PRODUCT, left })

describe('each order gets one answer, and each revenue is exact', () => {
  it('under light traffic, and `verify` and `history` find each event', async () => {
    await fillStock(3)
    const ids = idsOf('light', 4)
    for (const id of ids) {
      await place('light', [id])
      await cloud.clock.advance('25s')
    }
    await expectExact('light', ids, 3)
    await signIn(cloud)
    waitInCloudTime(cloud)
    expect(await runInShop(cloud, ['verify'])).toMatchObject({ code: 0 })
    const { out } = await runInShop(cloud, ['history', 'Order/light-0'])
    expect(out).toMatch(/Reservations +handled[\s\S]*Tenants +handled/)
  })

  it('after a backlog, with few transactions', async () => {
    await fillStock(70)
    const commits = watchCommits()
    const ids = idsOf('backlog', 100)
    await place('backlog', ids)
    await cloud.clock.skip('2m')
    await expectExact('backlog', ids, 70)
    expect(commits.length).toBeLessThanOrEqual(15)
  })

  it('with a handler that is too slow for a full batch', async () => {
    await fillStock(20)
    const ids = idsOf('slow', 40)
    await place('slow', ids)
    await cloud.clock.skip('15m')
    await expectExact('slow', ids, 20)
    expect(await countDeadLetters()).toEqual([0, 0])
  })

  it('after ten minutes of throttling, from which the runs grow again', async () => {
    await fillStock(20)
    const commits = watchCommits()
    const fault = { service: 'dynamodb', operation: 'BatchGetItem', resource: 'Shop/Table' } as const
    const end = cloud.faults.inject({ ...fault, kind: 'error', code: 'UnprocessedKeys' })
    await place('throttled', idsOf('throttled', 30))
    await cloud.clock.skip('10m')
    expect(commits).toEqual([])
    end()
    const ids = idsOf('throttled', 70)
    await place('throttled', ids.slice(30))
    await cloud.clock.skip('17m')
    await expectExact('throttled', ids, 20)
    expect(Math.max(...commits)).toBeGreaterThanOrEqual(10)
  })

  it('while a deployment takes `batch` away and another brings it back', async () => {
    await fillStock(20)
    const ids = idsOf('switch', 30)
    await place('switch', ids.slice(0, 10))
    await deploy({ IS_SINGLE: 'yes' })
    await place('switch', ids.slice(10, 20))
    await cloud.clock.advance('1s')
    await deploy({})
    await place('switch', ids.slice(20))
    await cloud.clock.skip('5m')
    await expectExact('switch', ids, 20)
  })

  it('after a bug for every event has been fixed', async () => {
    await fillStock(10)
    await deploy({ HAS_BUG: 'yes' })
    const ids = idsOf('bug', 20)
    await place('bug', ids)
    await cloud.clock.skip('1m')
    expect(await weekend.items('TENANT#bug')).toEqual([])
    await deploy({})
    await cloud.clock.skip('10m')
    await expectExact('bug', ids, 10)
    expect(await countDeadLetters()).toEqual([0, 0])
  })

  it('under steady traffic with two poison events, which alone become dead letters', async () => {
    await fillStock(70)
    const ids = idsOf('steady', 100)
    for (let second = 0; second < 10; second++) {
      const poison = second % 5 === 2 ? [`steady-poison-${second}`] : []
      await place('steady', [...poison, ...ids.slice(10 * second, 10 * second + 10)])
      await cloud.clock.advance('1s')
    }
    await cloud.clock.advance('5s')
    await expectExact('steady', ids, 70)
    await cloud.clock.skip('35m')
    expect(await countDeadLetters(), 'two copies of each').toEqual([4, 4])
  })
})
