import { IdempotencyConfig, makeIdempotent } from '@aws-lambda-powertools/idempotency'
import { DynamoDBPersistenceLayer } from '@aws-lambda-powertools/idempotency/dynamodb'
import type { Context } from 'aws-lambda'
import { type NewOrder, place } from './transact.js'

// It hashes a key and checks the input, as `transact-with-key.ts` does.
const config = new IdempotencyConfig({
  eventKeyJmesPath: '[customerId, orderId]',
  payloadValidationJmesPath: '@',
})
config.registerLambdaContext({ getRemainingTimeInMillis: () => 30_000 } as Context)
const persistenceStore = new DynamoDBPersistenceLayer({
  tableName: process.env['OUTBOX_TABLE_NAME'] ?? '',
  keyAttr: 'pk',
  sortKeyAttr: 'sk',
})
const placeOnce = makeIdempotent((order: NewOrder) => place(order), { persistenceStore, config })

/** Writes an order and its event with `Outbox`, inside Powertools' idempotency utility. */
export const handler = (order: NewOrder): Promise<string> => placeOnce(order)
