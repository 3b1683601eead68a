import { defineEvent, Outbox } from 'serverless-outbox'

export const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: {
    '~standard': {
      version: 1,
      vendor: 'trial',
      validate: (value: unknown) => ({ value: value as { readonly total: number } }),
      types: undefined as
        | { input: { readonly total: number }; output: { readonly total: number } }
        | undefined,
    },
  },
})

export const handler = ({ orderId }: { readonly orderId: string }): Promise<void> =>
  placeOrder(Outbox.fromEnvironment(), orderId)

export async function placeOrder(outbox: Outbox, orderId: string): Promise<void> {
  await outbox.transact((tx) => {
    tx.put({ Item: { pk: `ORDER#${orderId}`, sk: 'ORDER' } })
    tx.publish(orderPlaced.create({ aggregateId: orderId, data: { total: 1 } }))
  })
}
