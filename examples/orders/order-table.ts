import { type DynamoDBDocumentClient, GetCommand, type GetCommandOutput } from '@aws-sdk/lib-dynamodb'
import { type Idempotency, isOutboxError, type Outbox, type Transaction } from 'serverless-outbox'
import type { Order } from './order.js'
import { OrderChanged, OrderNotFound, type Orders, type OrdersUnitOfWork } from './orders.js'

/**
 * Implements the domain's port with the outbox. An order, its event and the request's key commit in one DynamoDB
 * transaction. If someone else changes the order first, the command runs again on the new version.
 *
 * Create one for each request. It runs only once, because a second transaction with the same key would count as a repeat.
 */
export function ordersUnitOfWork(outbox: Outbox, idempotency?: Idempotency): OrdersUnitOfWork {
  let hasRun = false
  return {
    async run(work) {
      if (hasRun) throw new Error('Each transaction needs a new unit of work, with its own key')
      hasRun = true
      try {
        return await outbox.transact((tx) => work(ordersIn(tx)), { idempotency, attempts: 3 })
      } catch (error) {
        if (isOutboxError(error, 'CONDITION_FAILED') || isOutboxError(error, 'CONFLICT'))
          throw new OrderChanged('The order was changed in the meantime', { cause: error })
        throw error
      }
    },
  }
}

function ordersIn(tx: Transaction): Orders {
  const read = new Set<string>()
  return {
    async get(orderId) {
      const order = toOrder(orderId, await tx.get({ Key: keyOf(orderId) }))
      read.add(orderId)
      return order
    },
    save: (order) =>
      tx.put({
        Item: { ...keyOf(order.orderId), ...order },
        // An order that this transaction has not read must be new.
        ...(!read.has(order.orderId) && { ConditionExpression: 'attribute_not_exists(pk)' }),
      }),
    publish: (event) => tx.publish(event),
  }
}

/** Reads an order outside a transaction. */
export async function getOrder(
  client: DynamoDBDocumentClient,
  table: string,
  orderId: string,
): Promise<Order> {
  const { Item } = await client.send(
    new GetCommand({ TableName: table, Key: keyOf(orderId), ConsistentRead: true }),
  )
  return toOrder(orderId, Item)
}

function toOrder(orderId: string, item: GetCommandOutput['Item']): Order {
  if (item === undefined) throw new OrderNotFound(`There is no order ${orderId}`)
  const { pk, sk, obRevision, ...order } = item
  return order as Order
}

function keyOf(orderId: string): { readonly pk: string; readonly sk: string } {
  return { pk: `ORDER#${orderId}`, sk: 'ORDER' }
}
