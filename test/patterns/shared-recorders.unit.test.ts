import { compileFunction } from 'node:vm'
import type { ConsumerHandlers, Transaction } from 'serverless-outbox'
import { recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { orderPlaced, shipping } from '../docs/guide-shop-events.js'
import { sampleWith } from '../docs/stack-samples.js'

it("with the recorders of docs/testing.md, a handler finds the writer's item only with its `TableName`", async () => {
  const Key = { pk: 'ORDER#1', sk: 'REMINDER' }
  const found: unknown[] = []
  const handlers: ConsumerHandlers<typeof shipping> = {
    OrderPlaced: async (_event, tx) => {
      found.push(await tx.get({ Key }), await tx.get({ TableName: 'orders', Key }))
    },
  }
  const scope = { recordConsumer, recordOutbox, definition: shipping, handlers }
  const code = `${sampleWith('docs/testing.md', 'writer.items')} return { writer, consumer }`
  const { writer, consumer } = compileFunction(code, Object.keys(scope))(...Object.values(scope))

  await writer.outbox.transact((tx: Transaction) => tx.put({ Item: Key }))
  await consumer.deliver(orderPlaced.create({ aggregateId: '1', data: { total: 20 } }))
  expect(found).toEqual([undefined, Key])
})
