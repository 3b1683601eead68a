import { setTimeout as delay } from 'node:timers/promises'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import {
  type ConsumedEvent,
  createConsumer,
  on,
  PermanentError,
  RetryLaterError,
  type Transaction,
} from 'serverless-outbox'
import { type Answer, booked, type ConsumerName, DEPENDENCY_PREFIX, EFFECTS_PREFIX } from '../protocol.js'

// The function of all four consumers. Its effect is not idempotent, so an event that takes effect twice is listed twice.

/** Longer than the function's timeout. The handler ignores its signal, and continues during a later invocation. */
const HANG_MILLISECONDS = 20_000

const client = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const TableName = process.env['OUTBOX_INBOX_TABLE_NAME'] ?? ''

/** The run intercepts this call, and decides how the handler behaves. */
async function callDependency({ eventId }: ConsumedEvent): Promise<void> {
  const { Item } = await client.send(new GetCommand({ TableName, Key: { pk: DEPENDENCY_PREFIX + eventId } }))
  const answer: Answer = Item?.['answer']
  if (answer === 'fail') throw new Error('The dependency is down')
  if (answer === 'later') throw new RetryLaterError('RateLimited', { seconds: 90 })
  if (answer === 'reject') throw new PermanentError('Rejected')
  if (answer === 'crash') process.exit(1)
  if (answer === 'hang') await delay(HANG_MILLISECONDS)
}

function effect({ eventId, aggregateId }: ConsumedEvent) {
  return {
    Key: { pk: EFFECTS_PREFIX + aggregateId },
    UpdateExpression: 'SET effects = list_append(if_not_exists(effects, :none), :effect)',
    ExpressionAttributeValues: { ':none': [], ':effect': [eventId] },
  }
}

function consumer(name: ConsumerName): ReturnType<typeof createConsumer> {
  if (name === 'Outside')
    return createConsumer({
      inbox: { effects: 'outside' },
      events: [
        on(booked, async (event) => {
          await callDependency(event)
          await client.send(new UpdateCommand({ TableName, ...effect(event) }))
        }),
      ],
    })
  const inbox = { effects: 'transaction', client } as const
  const events = [
    on(booked, async (event, tx: Transaction) => {
      await callDependency(event)
      tx.update(effect(event))
    }),
  ]
  return name === 'Hold'
    ? createConsumer({ inbox, events, allEventsOf: 'Account', hold: { start: 'first' } })
    : createConsumer({ inbox, events })
}

export const handler = consumer(process.env['OUTBOX_CONSUMER_NAME'] as ConsumerName)
