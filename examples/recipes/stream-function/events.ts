import type { DynamoDBRecord } from 'aws-lambda'
import { defineEvent, type OutboxEvent } from 'serverless-outbox'
import * as z from 'zod'

export const orderChanged = defineEvent('OrderChanged', {
  version: 1,
  aggregateType: 'Order',
  schema: z.looseObject({ orderId: z.string() }),
  shape: 'flat',
  aggregateIdPath: 'orderId',
})

/** Stands for your old code, which decides what a change means. */
export function eventsOf({ dynamodb }: DynamoDBRecord): OutboxEvent[] {
  const orderId = dynamodb?.NewImage?.['orderId']?.S
  if (orderId === undefined) return []
  const status = dynamodb?.NewImage?.['status']?.S
  return [orderChanged.create({ aggregateId: orderId, data: { orderId, status } })]
}
