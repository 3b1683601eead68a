import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Ledger, type LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { readRows, untilSettled } from '../../support/cloud/rows.js'

// This is the example's order service. It places an order with one call, the transaction.
const WRITER = 'Orders/OrdersApi'

interface ShopSetup {
  readonly cloud: LocalCloud
  readonly ledger: Ledger
  readonly request: (method: 'GET' | 'POST', path: string, body?: object) => Promise<Response>
  readonly rows: () => Promise<Awaited<ReturnType<typeof readRows>>>
}

async function setUp(): Promise<ShopSetup> {
  const cloud = await startEnforcedCloud({ assembly: 'cdk.out' })
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  onTestFinished(async () => {
    await cloud.stop()
    documents.destroy()
  })
  const { OrdersUrl = '', AuditQueueUrl = '', TableName = '' } = cloud.outputs['Orders'] ?? {}
  return {
    cloud,
    ledger: new Ledger(cloud, AuditQueueUrl),
    request: (method, path, body) =>
      fetch(new URL(path, OrdersUrl), {
        method,
        body: body === undefined ? undefined : JSON.stringify(body),
      }),
    rows: () => readRows({ documents, tableName: TableName }),
  }
}

const order = (orderId: string): object => ({
  orderId,
  customerId: 'c-1',
  currency: 'EUR',
  lines: [{ sku: 's', quantity: 1, priceCents: 1 }],
})

it('the event arrives when the writer is killed just after its commit, although the client got an error', async () => {
  const { cloud, ledger, request, rows } = await setUp()
  const orderId = randomUUID()
  cloud.faults.crash(WRITER, { call: 1, when: 'after' })
  const response = await request('POST', 'orders', order(orderId))
  expect(response.status).toBeGreaterThanOrEqual(500)
  expect(cloud.faults.applied()).toMatchObject([{ kind: 'crash', operation: 'TransactWriteItems' }])

  await untilSettled(cloud, async () => (await rows()).some(({ obStatus }) => obStatus === 'PUBLISHED'))
  await ledger.arrived(1)
  const [row, ...others] = (await rows()).filter(({ pk }) => String(pk).startsWith('OUTBOX#'))
  expect(others).toEqual([])
  // The one event that arrived belongs to the row. It counts as a phantom because the client never got its ID.
  const eventId = String(row?.['sk'])
  expect(ledger.balance()).toMatchObject({ phantom: [eventId], duplicates: 0, altered: [] })
  const placed = await request('GET', `orders/${orderId}`)
  expect(await placed.json()).toMatchObject({ order: { orderId, version: 1 } })

  // A client that repeats the request learns that the order exists, and causes no second event.
  expect((await request('POST', 'orders', order(orderId))).status).toBe(409)
  // If the refused request had written an event, it would arrive before the next order's event.
  const next = await request('POST', 'orders', order(randomUUID()))
  const { eventId: nextId } = (await next.json()) as { readonly eventId: string }
  for (const id of [eventId, nextId]) ledger.acknowledge(id)
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ arrived: 2, lost: [], phantom: [], duplicates: 0, altered: [] })
})

it('there is no order and no event when the writer is killed just before its commit', async () => {
  const { cloud, ledger, request, rows } = await setUp()
  const orderId = randomUUID()
  cloud.faults.crash(WRITER, { call: 1, when: 'before' })
  expect((await request('POST', 'orders', order(orderId))).status).toBeGreaterThanOrEqual(500)
  await cloud.quiet()
  expect(await rows()).toEqual([])
  expect((await request('GET', `orders/${orderId}`)).status).toBe(404)
  expect(ledger.arrivals()).toEqual([])

  // Repeating the request creates the order and one event.
  const again = await request('POST', 'orders', order(orderId))
  expect(again.status).toBe(201)
  const { eventId } = (await again.json()) as { readonly eventId: string }
  ledger.acknowledge(eventId)
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0 })
})
