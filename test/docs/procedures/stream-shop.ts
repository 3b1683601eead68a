// The functions of a shop that moves from a stream function to the outbox. `CODE` selects one version of one function.

import { randomUUID } from 'node:crypto'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { Lambda } from '@aws-sdk/client-lambda'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import type { DynamoDBRecord, DynamoDBStreamEvent } from 'aws-lambda'
import { Outbox } from 'serverless-outbox'
import { eventsOf, orderChanged } from '../../../examples/recipes/stream-function/events.js'
import { handler as recipe } from '../../../examples/recipes/stream-function/handler.js'
import { isPublished } from '../../../examples/recipes/stream-function/is-published.js'
import { publishRecords } from '../../../examples/recipes/stream-function/publish-records.js'

export type Change = { readonly orderId: string; readonly status: string }

const { CODE, TABLE: TableName = '', BUS: EventBusName, TARGET: FunctionName } = process.env
const documents = DynamoDBDocument.from(new DynamoDB())
const outbox = Outbox.fromEnvironment({ lazy: true })

const CODES = {
  /** An update, so that it keeps a converted writer's `publishedId`. */
  oldWriter: ({ orderId, status }: Change) =>
    documents.update({
      TableName,
      Key: { pk: orderId },
      UpdateExpression: 'SET orderId = :id, #status = :status',
      ExpressionAttributeNames: { '#status': 'status' },
      ExpressionAttributeValues: { ':id': orderId, ':status': status },
    }),
  convertedWriter: (change: Change) => save({ ...change, publishedId: randomUUID() }, change),
  /** Only the hand-made outbox item has an `orderId`, so only that item becomes an event. */
  writerWithOwnItem: (change: Change) =>
    documents.transactWrite({
      TransactItems: [
        { Put: { TableName, Item: { pk: change.orderId, status: change.status } } },
        { Put: { TableName, Item: { pk: `EVENT#${randomUUID()}`, ...change } } },
      ],
    }),
  writerWithoutOwnItem: (change: Change) => save({ status: change.status }, change),
  putEvents: ({ Records }: DynamoDBStreamEvent) => putEvents(Records),
  putEventsOrLog: ({ Records }: DynamoDBStreamEvent) => putEvents(Records).catch(console.error),
  recipe,
  skipping: ({ Records }: DynamoDBStreamEvent) =>
    publishRecords(Records, {
      outbox,
      eventsOf: (record) => (isPublished(record) ? [] : eventsOf(record)),
    }),
  /** Gets past a record whose event is too large. */
  corrected: ({ Records }: DynamoDBStreamEvent) =>
    publishRecords(Records, {
      outbox,
      eventsOf: (record) => (record.eventID === process.env['SKIPPED'] ? [] : eventsOf(record)),
    }),
  /** Stands in for a Pipe whose target is a function. */
  pipe: async ({ Records }: DynamoDBStreamEvent) => {
    const { FunctionError } = await new Lambda().invoke({ FunctionName, Payload: JSON.stringify(Records) })
    if (FunctionError !== undefined) throw new Error('The target has failed')
  },
}

export type Code = keyof typeof CODES

function save(attributes: object, data: Change): Promise<void> {
  return outbox.transact((tx) => {
    tx.put({ TableName, Item: { pk: data.orderId, ...attributes } })
    tx.publish(orderChanged.create({ aggregateId: data.orderId, data }))
  })
}

async function putEvents(records: DynamoDBRecord[]): Promise<void> {
  const entries = records.flatMap(eventsOf).map(({ data }) => ({
    EventBusName,
    Source: 'shop',
    DetailType: 'OrderChanged',
    Detail: JSON.stringify(data),
  }))
  while (entries.length > 0) {
    const { FailedEntryCount } = await new EventBridge().putEvents({ Entries: entries.splice(0, 10) })
    if (FailedEntryCount) throw new Error('The bus has refused an event')
  }
}

export const handler: unknown = CODES[CODE as Code]
