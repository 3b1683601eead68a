import { createConsumer, Outbox } from 'serverless-outbox'
import { itemsRefused, itemsReserved, warehouse } from './definitions.js'

const TableName = process.env['STOCK_TABLE']

export const handler = createConsumer(
  warehouse,
  {
    ItemsOrdered: async ({ aggregateId, data }, tx) => {
      // 1. Add up the lines, because two of them can name the same product.
      const wanted = new Map<string, number>()
      for (const { sku, quantity } of data.lines) wanted.set(sku, (wanted.get(sku) ?? 0) + quantity)

      // 2. Wait for every read. An unknown product counts as sold out, and does not throw.
      const products = await Promise.all(
        [...wanted].map(async ([sku, quantity]) => {
          const Key = { pk: `STOCK#${sku}`, sk: 'STOCK' }
          const item = await tx.get<{ left: number }>({ TableName, Key })
          return { sku, item, left: (item?.left ?? 0) - quantity }
        }),
      )

      // 3. Decide before the first write, because returning commits all writes so far.
      const missing = products.filter(({ left }) => left < 0).map(({ sku }) => sku)
      if (missing.length > 0) return tx.publish(itemsRefused.create({ aggregateId, data: { missing } }))

      // 4. Write each item once.
      for (const { item, left } of products) tx.put({ TableName, Item: { ...item, left } })
      tx.publish(itemsReserved.create({ aggregateId, data: {} }))
    },
  },
  { outbox: Outbox.fromEnvironment() },
)
