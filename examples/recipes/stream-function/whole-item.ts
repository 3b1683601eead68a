import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import type { OutboxEvent } from 'serverless-outbox'
import { orderChanged } from './events.js'

/** Stands for old code that sends the whole item. */
export function eventsOf({ dynamodb }: DynamoDBRecord): OutboxEvent[] {
  if (dynamodb?.NewImage?.['orderId'] === undefined) return []
  const { obRevision: _, ...detail } = unmarshall(dynamodb.NewImage as Record<string, AttributeValue>)
  const data = JSON.parse(JSON.stringify(detail))
  return [orderChanged.create({ aggregateId: data.orderId, data })]
}

/** Pass this as the second argument of `JSON.stringify`, which otherwise writes a set as `{}`. */
export function convertSetToArray(_key: string, value: unknown): unknown {
  return value instanceof Set ? [...value] : value
}
