import { setTimeout as sleep } from 'node:timers/promises'
import { DynamoDBClient, type TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import type { SQSBatchItemFailure, SQSBatchResponse, SQSEvent, SQSRecord } from 'aws-lambda'
import { orderSchema } from './shipment.js'
import { ADD_ONE } from './total.js'

const TableName = process.env['OUTBOX_INBOX_TABLE_NAME']
/** The same retries as the library's commit. The delay is in milliseconds. */
const MAX_TRIES = 6
const BASE_DELAY = 25

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))

async function count({ body }: SQSRecord): Promise<void> {
  const { metadata, data } = JSON.parse(body).detail
  orderSchema.parse(data)
  const Item = { pk: `INBOX#${metadata.eventId}`, sk: 'INBOX' }
  const TransactItems = [
    { Put: { TableName, Item, ConditionExpression: 'attribute_not_exists(pk)' } },
    { Update: { TableName, ...ADD_ONE } },
  ]
  for (let tries = 1; ; tries += 1) {
    try {
      await documents.send(new TransactWriteCommand({ TransactItems }))
      return
    } catch (error) {
      const [record, total] = (error as TransactionCanceledException).CancellationReasons ?? []
      if (record?.Code === 'ConditionalCheckFailed') return
      if (total?.Code !== 'TransactionConflict' || tries === MAX_TRIES) throw error
      await sleep((BASE_DELAY * 2 ** (tries - 1) * (1 + Math.random())) / 2)
    }
  }
}

/** An inbox that is written for one hot item: it handles a batch's messages one after the other. */
export const handler = async ({ Records }: SQSEvent): Promise<SQSBatchResponse> => {
  const batchItemFailures: SQSBatchItemFailure[] = []
  for (const record of Records)
    await count(record).catch(() => batchItemFailures.push({ itemIdentifier: record.messageId }))
  return { batchItemFailures }
}
