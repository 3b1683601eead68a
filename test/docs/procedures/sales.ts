// Sells a product whose stock runs out. Each service keeps an item for the product, and adds its own price to an order.

import { expect } from 'vitest'
import { MINUTE } from '../../../local/cloud/time/clock.js'
import { productKey } from './definitions.js'
import { cloud, documents, setProduct, stockTableName, write, written } from './running-app.js'
import type { Service } from './set-up.js'

export const STOCK = 10
export const TIME_TO_PAY = 30 * MINUTE

export function tableOf(service: Service): string {
  return service === 'Stock' ? stockTableName() : cloud.physicalId('Shop/Outbox/Table')
}

let eventsBefore = 0

/** From now on, every order is for one unit of this product, which costs 20. */
export async function startSale(product: string): Promise<void> {
  const key = productKey(product)
  await documents.put({ TableName: tableOf('Shop'), Item: { ...key, price: 10 } })
  await documents.put({ TableName: tableOf('Stock'), Item: { ...key, price: 10, stock: STOCK } })
  eventsBefore = written.length
  setProduct(product)
}

export async function placePaidOrders(count: number): Promise<void> {
  for (let placed = 0; placed < count; placed += 1) {
    await write()
    await cloud.clock.advance('2s')
  }
}

/** The order holds a unit until its deadline. */
export async function placeUnpaidOrder(): Promise<void> {
  await write(TIME_TO_PAY, false)
  await cloud.clock.advance('5s')
}

/** What the shop has heard about each order, such as `expired,open`. No procedure touches this table. */
export async function readOutcomes(product: string): Promise<string[]> {
  const { Items = [] } = await documents.query({
    TableName: cloud.physicalId('Shop/Shipments'),
    KeyConditionExpression: 'pk = :product',
    ExpressionAttributeValues: { ':product': product },
  })
  return Items.map(({ seen }) => String(seen.toSorted()))
}

/**
 * Waits for the unpaid order's deadline, and orders more than is left. Exactly the stock must then be sold, the unpaid
 * order must have expired, and every other order must have one refund.
 *
 * @param underpriced how many units were sold while one service's price was 0
 */
export async function expectSoldOut(product: string, underpriced = 0): Promise<void> {
  await cloud.clock.skip(TIME_TO_PAY + 10 * MINUTE)
  const { Item } = await documents.get({ TableName: tableOf('Stock'), Key: productKey(product) })
  await placePaidOrders(Item?.['stock'] + 1)
  await cloud.clock.advance('30s')
  setProduct(undefined)
  const orders = written.slice(eventsBefore).filter(({ eventType }) => eventType === 'OrderPlaced')
  expect((await readOutcomes(product)).sort()).toEqual([
    'expired,open',
    ...Array(orders.length - STOCK - 1).fill('refunded'),
    ...Array(underpriced).fill('sold for 10'),
    ...Array(STOCK - underpriced).fill('sold for 20'),
  ])
}
