import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, paginateScan } from '@aws-sdk/lib-dynamodb'
import { Outbox } from 'serverless-outbox'

export const BASKETS = process.env['BASKETS_TABLE'] ?? 'baskets'
export const ORDERS = process.env['ORDERS_TABLE'] ?? 'orders'

// Without time-outs, a call that gets no response hangs until the function's time is up.
const requestHandler = { connectionTimeout: 2_000, socketTimeout: 2_000 }
export const client = DynamoDBDocumentClient.from(new DynamoDBClient({ requestHandler }))

/** New. It is lazy, because functions that publish nothing share this module. */
export const outbox = Outbox.fromEnvironment({ client, lazy: true })

export interface Basket {
  readonly userName: string
  /** Changes whenever the basket is saved. It becomes the ID of the order. */
  readonly revision: string
  readonly items: readonly { readonly product: string; readonly price: number }[]
}

export async function loadBasket(userName: string): Promise<Basket | undefined> {
  const { Item } = await client.send(
    new GetCommand({ TableName: BASKETS, Key: { userName }, ConsistentRead: true }),
  )
  return Item as Basket | undefined
}

/**
 * This needs no filter, because the outbox and the inbox have their own tables. But a write through `tx` adds `obRevision`
 * to an item, and the API must not return that.
 */
export async function scan(TableName: string): Promise<unknown[]> {
  const items: unknown[] = []
  for await (const { Items = [] } of paginateScan({ client }, { TableName }))
    for (const { obRevision: _, ...item } of Items) items.push(item)
  return items
}
