import type { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { item, number, string, Table, Entity as ToolboxEntity } from 'dynamodb-toolbox'
import { Entity, Service } from 'electrodb'
import type { Idempotency, Outbox, OutboxEvent } from 'serverless-outbox'

export { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb'
export {
  DynamoDBDocumentClient,
  TransactWriteCommand,
  type TransactWriteCommandInput,
} from '@aws-sdk/lib-dynamodb'
export { marshall } from '@aws-sdk/util-dynamodb'
export { PutTransaction } from 'dynamodb-toolbox/entity/actions/transactPut'
export { Outbox } from 'serverless-outbox'

export declare const outbox: Outbox
export declare const client: DynamoDBClient
export declare const tableName: string
export declare const TableName: string
export declare const Item: Record<string, unknown>
export declare const events: readonly OutboxEvent[]
export declare const idempotency: Idempotency
export declare const orderId: string
export declare const token: string
export declare const placed: { readonly orderId: string; readonly total: number }

const order = new Entity({
  model: { entity: 'order', service: 'shop', version: '1' },
  attributes: {
    orderId: { type: 'string', required: true },
    total: { type: 'number', required: true },
    status: { type: 'string' },
  },
  indexes: { byId: { pk: { field: 'pk', composite: ['orderId'] }, sk: { field: 'sk', composite: [] } } },
})
/** An ElectroDB service. */
export const shop = new Service({ order })

/** A dynamodb-toolbox entity. */
export const orders = new ToolboxEntity({
  name: 'Order',
  table: new Table({ name: 'shop', partitionKey: { name: 'pk', type: 'string' } }),
  schema: item({ orderId: string().key().savedAs('pk'), total: number() }),
})
