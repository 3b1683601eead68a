import { type DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { createConsumer } from '../../../lib/consumer/create-consumer.js'
import { RetryLaterError } from '../../../lib/consumer/message/handler-errors.js'
import { type ConsumedEvent, on } from '../../../lib/consumer/message/subscription.js'
import { type ConsumerDefinition, defineConsumer } from '../../../lib/consumer/setup/define-consumer.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { defineEvent } from '../../../lib/event/define-event.js'
import type { OutboxEvent } from '../../../lib/event/event-types.js'
import { Outbox } from '../../../lib/outbox/outbox.js'
import type { Transaction } from '../../../lib/outbox/transaction.js'
import type { InvocationContext } from '../../../lib/util/clock.js'
import {
  type CommitRequest,
  type CommittedEvent,
  type Effect,
  FAILING_TEXT,
  GIVE_UP_SECONDS,
  itemKey,
  type PlannedTransaction,
  RECEIPT_ATTRIBUTE,
  SOURCE,
} from './protocol.js'

// A small service that writes and consumes events the way a user's service would.

const schema: StandardSchemaV1 = {
  '~standard': { version: 1, vendor: SOURCE, validate: (value) => ({ value }) },
}

const DEFINITIONS = {
  Standard: defineEvent('Standard', { version: 1, aggregateType: 'Standard', schema }),
  Fifo: defineEvent('Fifo', { version: 1, aggregateType: 'Fifo', schema }),
}

const verified = defineConsumer('Verified', { events: [DEFINITIONS.Fifo], effects: 'transaction' })

/** The nightly check's consumer. `verify` can prove a loss only for a consumer with a definition. */
export const VERIFIED: ConsumerDefinition = verified

export async function commit(
  client: DynamoDBDocumentClient,
  { tableName, transactions }: CommitRequest,
): Promise<CommittedEvent[]> {
  const outbox = new Outbox({ tableName, source: SOURCE, client })
  const committed: CommittedEvent[] = []
  for (const planned of transactions) {
    const { aggregateId, version = 1, overwrite } = planned
    const at = Date.now()
    const events = Array.from({ length: planned.events ?? 1 }, () => newEvent(planned, at))
    await outbox.transact(async (tx) => {
      tx.update({
        Key: itemKey('AGGREGATE', aggregateId),
        UpdateExpression: 'SET #version = :next',
        ConditionExpression: 'attribute_not_exists(#version) OR #version = :last',
        ExpressionAttributeNames: { '#version': 'version' },
        ExpressionAttributeValues: { ':next': version, ':last': version - 1 },
      })
      if (overwrite === undefined) return tx.publish(...events)
      const batch = outbox.batch().add(...events)
      for (const { Put } of await batch.items()) tx.put({ ...Put, Item: { ...Put.Item, ...overwrite } })
    })
    committed.push(
      ...events.map(({ eventId, aggregateType }) => ({ eventId, aggregateType, aggregateId, at })),
    )
  }
  return committed
}

function newEvent(planned: PlannedTransaction, now: number): OutboxEvent {
  const { aggregateType = 'Standard', aggregateId, version = 1, text = '', delaySeconds } = planned
  const position =
    delaySeconds === undefined
      ? { aggregateVersion: version }
      : { availableAt: new Date(now + delaySeconds * 1000) }
  return DEFINITIONS[aggregateType].create({ aggregateId, data: { text }, ...position })
}

export interface QueueBatch {
  readonly Records: readonly { readonly messageId: string; readonly messageAttributes?: object }[]
}

export type QueueHandler = (batch: QueueBatch, context: InvocationContext) => Promise<unknown>

/** Creates a consumer that records each event it handles. It holds early events back if its construct has `hold`. */
export function recordingConsumer(client: DynamoDBDocumentClient): QueueHandler {
  if (process.env[ENVIRONMENT.consumerName] === verified.name)
    return createConsumer(verified, { Fifo: recordEffect })
  const inbox = { effects: 'transaction', client } as const
  const standard = on(DEFINITIONS.Standard, recordEffect)
  const consume =
    process.env[ENVIRONMENT.holdDeadlineSeconds] === undefined
      ? createConsumer({ inbox, events: [standard, on(DEFINITIONS.Fifo, recordEffect)] })
      : createConsumer({ inbox, events: [standard], allEventsOf: 'Standard', hold: { start: 'first' } })
  const TableName = process.env[ENVIRONMENT.inboxTableName]
  return async (batch, context) => {
    const response = await consume(batch, context)
    const failed = response.batchItemFailures.map(({ itemIdentifier }) => itemIdentifier)
    for (const { messageId, messageAttributes = {} } of batch.Records)
      if (RECEIPT_ATTRIBUTE in messageAttributes && !failed.includes(messageId))
        await client.send(new PutCommand({ TableName, Item: itemKey('RECEIPT', messageId) }))
    return response
  }
}

/** Deliberately not idempotent: an event that is handled twice is listed twice. */
function recordEffect({ eventId, aggregateId, data }: ConsumedEvent, tx: Transaction): void {
  if ((data as { readonly text?: string }).text === FAILING_TEXT)
    throw new RetryLaterError('Failing', { seconds: GIVE_UP_SECONDS })
  const effect: Effect = { eventId, at: Date.now() }
  tx.update({
    Key: itemKey('EFFECTS', aggregateId),
    UpdateExpression: 'SET #effects = list_append(if_not_exists(#effects, :none), :effect)',
    ExpressionAttributeNames: { '#effects': 'effects' },
    ExpressionAttributeValues: { ':none': [], ':effect': [effect] },
  })
}
