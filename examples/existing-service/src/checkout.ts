import type { APIGatewayProxyEvent, APIGatewayProxyResult } from 'aws-lambda'
import { isOutboxError, type Transaction } from 'serverless-outbox'
import { basketCheckedOut } from './events.js'
import { BASKETS, loadBasket, outbox } from './tables.js'

class NoBasket extends Error {}

/** POST /baskets/{userName}/checkout. It used to delete the basket, and then call `PutEvents`. */
export async function handler({
  pathParameters,
  headers,
}: Pick<APIGatewayProxyEvent, 'pathParameters' | 'headers'>): Promise<APIGatewayProxyResult> {
  const userName = pathParameters?.['userName'] ?? ''
  // All of a user's checkouts look alike, so only the client can say which one is a repeat.
  const key = Object.entries(headers ?? {}).find(([name]) => /^idempotency-key$/i.test(name))?.[1]
  if (!key) return respond(400, { message: 'Expected an `Idempotency-Key` header' })
  const idempotency = { key: [userName, key], input: ['check out', userName] }
  try {
    return respond(202, await outbox.transact((tx) => checkOut(userName, tx), { idempotency }))
  } catch (error) {
    if (error instanceof NoBasket) return respond(404, { message: 'There is no basket' })
    if (isOutboxError(error, 'CONDITION_FAILED')) return respond(409, { message: 'The basket has changed' })
    // A client can send the text `undefined` as its key.
    if (isOutboxError(error) && error.details.path === 'idempotency.key')
      return respond(400, { message: 'Expected a random `Idempotency-Key`' })
    throw error
  }
}

/** It reads the basket inside the transaction, so that a repeat gets the order's ID, although the basket is gone. */
async function checkOut(userName: string, tx: Transaction): Promise<{ orderId: string }> {
  const basket = await loadBasket(userName)
  if (basket === undefined) throw new NoBasket()
  const { revision: orderId, items } = basket
  const order = { orderId, userName, items, total: items.reduce((sum, { price }) => sum + price, 0) }
  tx.delete({
    TableName: BASKETS,
    Key: { userName },
    ConditionExpression: 'revision = :seen',
    ExpressionAttributeValues: { ':seen': basket.revision },
  })
  tx.publish(basketCheckedOut.create({ aggregateId: orderId, data: order }))
  return { orderId }
}

function respond(statusCode: number, body: object): APIGatewayProxyResult {
  return { statusCode, body: JSON.stringify(body) }
}
