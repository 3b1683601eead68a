import type { DynamoDBRecord } from 'aws-lambda'
import { defineEvent, type OutboxEvent } from 'serverless-outbox'
import * as z from 'zod'
import { readItem } from './read-item.js'

export const orderChanged = defineEvent('OrderChanged', {
  version: 1,
  aggregateType: 'Order',
  schema: z.looseObject({ orderId: z.string() }),
  shape: 'flat',
  aggregateIdPath: 'orderId',
})

/** Stands for your old code, which decides what a change means. */
export function eventsOf({ dynamodb }: DynamoDBRecord): OutboxEvent[] {
  const { orderId, status, tags } = readItem(dynamodb?.NewImage)
  if (typeof orderId !== 'string') return []
  return [orderChanged.create({ aggregateId: orderId, data: { orderId, status, tags } })]
}
