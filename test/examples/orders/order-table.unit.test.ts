import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { OrderCommands } from '../../../examples/orders/commands.js'
import { ordersUnitOfWork } from '../../../examples/orders/order-table.js'
import { rawClient } from '../../support/mocked-outbox.js'

const input = { customerId: 'c-1', currency: 'EUR', lines: [{ sku: 'tea', quantity: 1, priceCents: 450 }] }

it.each([{ key: 'alice k-1', input: 'two orders' }, undefined])(
  "a request's unit of work refuses a second transaction, which would count as a repeat: %j",
  async (idempotency) => {
    const { outbox, events } = recordOutbox()
    const client = DynamoDBDocumentClient.from(rawClient())
    const commands = new OrderCommands(ordersUnitOfWork(outbox, client, 'recorded', idempotency))
    await commands.place('o-1', input)
    await expect(commands.place('o-2', input)).rejects.toThrow('its own key')
    expect(events).toHaveLength(1)
  },
)
