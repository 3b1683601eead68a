import { recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { OrderCommands } from '../../../examples/orders/commands.js'
import { ordersUnitOfWork } from '../../../examples/orders/order-table.js'

const input = { customerId: 'c-1', currency: 'EUR', lines: [{ sku: 'tea', quantity: 1, priceCents: 450 }] }

it.each([{ key: 'alice k-1', input: 'two orders' }, undefined])(
  "a request's unit of work refuses a second transaction, which would count as a repeat: %j",
  async (idempotency) => {
    const { outbox, events } = recordOutbox()
    const commands = new OrderCommands(ordersUnitOfWork(outbox, idempotency))
    await commands.place('o-1', input)
    await expect(commands.place('o-2', input)).rejects.toThrow('its own key')
    expect(events).toHaveLength(1)
  },
)

it('refuses the second of two commands that overlap, and raises the version once', async () => {
  const { outbox, events, items } = recordOutbox()
  const commands = (): OrderCommands => new OrderCommands(ordersUnitOfWork(outbox))
  await commands().place('o-1', input)
  const results = await Promise.allSettled([commands().pay('o-1', 'p-1'), commands().cancel('o-1', 'late')])
  expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { name: 'OrderRefusal' } }])
  expect(events).toMatchObject([{ eventType: 'OrderPlaced' }, { eventType: 'OrderPaid' }])
  expect(items.get({ Key: { pk: 'ORDER#o-1', sk: 'ORDER' } })).toMatchObject({ status: 'PAID', version: 2 })
})

it('an order that was read outside the transaction cannot overwrite the stored one', async () => {
  const { outbox, writes } = recordOutbox()
  await ordersUnitOfWork(outbox).run(async ({ save }) => save({ orderId: 'o-1', version: 2 } as never))
  expect(writes).toMatchObject([{ Put: { ConditionExpression: 'attribute_not_exists(pk)' } }])
})
