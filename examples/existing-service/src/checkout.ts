import type { APIGatewayProxyEvent, APIGatewayProxyResult } from 'aws-lambda'
import { isOutboxError } from 'serverless-outbox'
import { basketCheckedOut } from './events.js'
import { BASKETS, loadBasket, outbox } from './tables.js'

/** POST /baskets/{userName}/checkout. It used to delete the basket, and then call `PutEvents`. */
export async function handler({
  pathParameters,
}: Pick<APIGatewayProxyEvent, 'pathParameters'>): Promise<APIGatewayProxyResult> {
  const userName = pathParameters?.['userName'] ?? ''
  const basket = await loadBasket(userName)
  if (basket === undefined)
    return { statusCode: 404, body: JSON.stringify({ message: 'There is no basket' }) }
  const { revision: orderId, items } = basket
  const order = { orderId, userName, items, total: items.reduce((sum, { price }) => sum + price, 0) }
  try {
    await outbox.transact((tx) => {
      tx.delete({
        TableName: BASKETS,
        Key: { userName },
        ConditionExpression: 'revision = :seen',
        ExpressionAttributeValues: { ':seen': basket.revision },
      })
      tx.publish(basketCheckedOut.create({ aggregateId: orderId, data: order }))
    })
  } catch (error) {
    if (!isOutboxError(error, 'CONDITION_FAILED')) throw error
    return { statusCode: 409, body: JSON.stringify({ message: 'The basket has changed' }) }
  }
  return { statusCode: 202, body: JSON.stringify({ orderId }) }
}
