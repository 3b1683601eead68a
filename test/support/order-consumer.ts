import { GetCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import {
  type ConsumedEvent,
  type ConsumerHandler,
  type ConsumerHandlerOptions,
  type ConsumerOrder,
  createConsumer,
  defineConsumer,
  type Transaction,
} from '../../lib/index.js'
import { stubInboxVariables } from '../consumer/set-up.js'
import type { EngineTable } from './dynamodb-engine.js'
import { orderCancelled, orderPaid } from './events.js'

export interface OrderConsumerSetup {
  readonly handler: ConsumerHandler
  /** How many payments were committed for an aggregate. */
  readonly payments: (aggregateId: string) => Promise<number>
  /** How often the handler has run. */
  readonly runs: () => number
  /** The version and `order` of each event that the handler got, such as `2 next`, or `2.1 next` for an event with an index. */
  readonly seenOrder: string[]
  /** Returns the items whose partition key starts with the prefix. */
  readonly items: (prefix: string) => Promise<Record<string, unknown>[]>
}

interface Options extends ConsumerHandlerOptions<'transaction'> {
  /** @default 'payments' */
  readonly name?: string
  /** An order that waits needs `stubHoldVariables`. @default 'report' */
  readonly order?: ConsumerOrder
}

/** Creates a consumer that counts payments in the table of its transactional inbox. `before` runs before each count. */
export function setUpOrderConsumer(
  table: EngineTable,
  { name = 'payments', order = 'report', ...options }: Options = {},
  before: (event: ConsumedEvent, tx: Transaction) => unknown = () => undefined,
): OrderConsumerSetup {
  const seenOrder: string[] = []
  let runs = 0
  const { tableName, keys, client } = table
  const key = (id: string) =>
    keys.sortKey === undefined
      ? { [keys.partitionKey]: `PAYMENTS#${id}` }
      : { [keys.partitionKey]: `PAYMENTS#${id}`, [keys.sortKey]: 'PAYMENTS' }
  const count = async (event: ConsumedEvent, tx: Transaction) => {
    runs += 1
    seenOrder.push(
      `${event.aggregateVersion}${event.eventCount > 1 ? `.${event.eventIndex}` : ''} ${event.order}`,
    )
    await before(event, tx)
    tx.update({
      TableName: tableName,
      Key: key(event.aggregateId),
      UpdateExpression: 'ADD payments :one',
      ExpressionAttributeValues: { ':one': 1 },
    })
  }
  const definition = defineConsumer(name, {
    events: [orderPaid, orderCancelled],
    effects: 'transaction',
    order,
  })
  stubInboxVariables(table)
  return {
    seenOrder,
    runs: () => runs,
    handler: createConsumer(definition, { OrderPaid: count, OrderCancelled: count }, { client, ...options }),
    payments: async (aggregateId) => {
      const { Item } = await client.send(
        new GetCommand({ TableName: tableName, Key: key(aggregateId), ConsistentRead: true }),
      )
      return Number(Item?.['payments'] ?? 0)
    },
    items: async (prefix) => {
      const { Items = [] } = await client.send(
        new ScanCommand({ TableName: tableName, ConsistentRead: true }),
      )
      return Items.filter((item) => String(item[keys.partitionKey]).startsWith(prefix))
    },
  }
}
