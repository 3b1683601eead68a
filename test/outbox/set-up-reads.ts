import { AsyncLocalStorage } from 'node:async_hooks'
import { GetCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { vi } from 'vitest'
import {
  type ConsumerHandlerOptions,
  type ConsumerHandlers,
  createConsumer,
  defineConsumer,
  Outbox,
  type OutboxEvent,
} from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import { anythingGoes } from '../support/events.js'

const totals = defineConsumer('Totals', { events: [anythingGoes], effects: 'transaction' })

export const newEvent = (data: unknown = null) =>
  anythingGoes.create({ aggregateId: crypto.randomUUID(), data })

/** Runs a rival writer from inside a callback, without being a part of its transaction. */
export const asAnotherRequest = AsyncLocalStorage.snapshot()

/** A writer, a consumer, and plain calls on one table. Neither of the first two waits between its runs. */
export function setUpReads(table: EngineTable) {
  const { client, tableName: TableName } = table
  const clock = { now: Date.now, sleep: async () => undefined }
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', TableName)
  return {
    ...table,
    outbox: new Outbox({ tableName: TableName, source: 'shop', client, clock }),
    seed: (Item: object) => client.send(new PutCommand({ TableName, Item })),
    stored: async (Key: object) =>
      (await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))).Item,
    add: (Key: object, name = 'n', by = 1) =>
      client.send(
        new UpdateCommand({
          TableName,
          Key,
          UpdateExpression: `ADD ${name} :by`,
          ExpressionAttributeValues: { ':by': by },
        }),
      ),
    /** Delivers one batch, and returns its errors. */
    deliver: async (
      AnythingGoes: ConsumerHandlers<typeof totals>['AnythingGoes'],
      events: OutboxEvent[] = [newEvent()],
      options: ConsumerHandlerOptions<'transaction'> = {},
    ) => {
      const errors: unknown[] = []
      const handler = createConsumer(
        totals,
        { AnythingGoes },
        { client, clock, onError: (error) => errors.push(error), ...options },
      )
      await handler(sqsEvent(events.map((event) => eventBridgeEvent(event))))
      return errors
    },
  }
}
