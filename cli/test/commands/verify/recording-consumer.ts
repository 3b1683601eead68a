import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import type { Context, SQSEvent } from 'aws-lambda'
import {
  type ConsumedEvent,
  createConsumer,
  PermanentError,
  RetryLaterError,
  type Transaction,
} from 'serverless-outbox'
import { type Data, type Declared, definitionOf } from './definitions.js'

const declared: Declared = JSON.parse(process.env['DECLARED'] ?? '')
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))

type Event = ConsumedEvent<string, Data>

/** Appends the event's version to its aggregate's item, so a repeat or a wrong order shows. */
function effectOf({ aggregateId, aggregateVersion = 0 }: Event) {
  return {
    TableName: process.env['EFFECTS'],
    Key: { pk: declared.name, sk: aggregateId },
    UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :version)',
    ExpressionAttributeValues: { ':none': [], ':version': [aggregateVersion] },
  }
}

function failIfDown({ data: { failsUntil = 0, retryLaterFrom = failsUntil } }: Event): void {
  if (Date.now() >= failsUntil) return
  throw Date.now() < retryLaterFrom ? new Error('down') : new RetryLaterError('Busy', { seconds: 7_200 })
}

function inTransaction(event: Event, tx: Transaction): void {
  if (event.data.isBad || Date.now() < (event.data.isBadUntil ?? 0)) throw new PermanentError('Rejected')
  failIfDown(event)
  tx.update(effectOf(event))
}

const outside = (event: Event) => documents.send(new UpdateCommand(effectOf(event)))

async function callProvider(event: Event): Promise<void> {
  failIfDown(event)
  if (Date.now() < (event.data.hangsUntil ?? 0))
    await new Promise((resolve) => setTimeout(resolve, 3_600_000))
  await outside(event)
  if (Date.now() < (event.data.losesAnswerUntil ?? 0)) throw new Error('no answer')
}

const handle = (declared.effects ?? 'transaction') === 'transaction' ? inTransaction : callProvider

const consumer = createConsumer(
  definitionOf(declared),
  Object.fromEntries(declared.types.map((type) => [type, handle])),
  declared.name === 'Shipping' ? { onReplay: 'ignore' } : {},
)

export const handler = async (batch: SQSEvent, context: Context) => {
  const Records = []
  for (const record of batch.Records) {
    const body = JSON.parse(record.body)
    const { metadata } = body.detail ?? body
    if (declared.isPlain || (declared.keeps && metadata.aggregateId.startsWith(declared.keeps)))
      await outside(metadata)
    else Records.push(record)
  }
  if (Records.length === 0) return undefined
  const result = await consumer({ Records }, context)
  return declared.dropsResult ? undefined : result
}
