import { recordOutbox } from 'serverless-outbox/testing'
import { handler } from '../src/checkout.js'
import * as tables from '../src/tables.js'

const items = [
  { product: 'tea', price: 4 },
  { product: 'cup', price: 6 },
]

const request = { pathParameters: { userName: 'ada' }, headers: { 'Idempotency-Key': 'k-1' } }

function shopWith(basket: tables.Basket | undefined) {
  const recorded = recordOutbox()
  jest.spyOn(tables, 'loadBasket').mockResolvedValue(basket)
  jest.spyOn(tables.outbox, 'transact').mockImplementation(recorded.outbox.transact.bind(recorded.outbox))
  return recorded
}

afterEach(() => jest.restoreAllMocks())

test('checkout deletes the basket and publishes its order in one transaction', async () => {
  const { events, writes } = shopWith({ userName: 'ada', revision: 'r-1', items })

  expect(await handler(request)).toMatchObject({ statusCode: 202 })

  expect(writes).toMatchObject([{ Delete: { TableName: 'baskets', Key: { userName: 'ada' } } }])
  expect(events).toMatchObject([
    { eventType: 'BasketCheckedOut', data: { orderId: 'r-1', items, total: 10 } },
  ])
})

test('a repeated checkout gets the same response, and publishes nothing more', async () => {
  const { events } = shopWith({ userName: 'ada', revision: 'r-1', items })

  expect(await handler(request)).toEqual(await handler(request))

  expect(events).toHaveLength(1)
})

test('a key that the client built from a missing value is a bad request', async () => {
  const { events } = shopWith({ userName: 'ada', revision: 'r-1', items })

  const headers = { 'Idempotency-Key': 'undefined' }
  expect(await handler({ ...request, headers })).toMatchObject({ statusCode: 400 })

  expect(events).toEqual([])
})

test('without a basket, nothing is published', async () => {
  const { events } = shopWith(undefined)

  expect(await handler(request)).toMatchObject({ statusCode: 404 })

  expect(events).toEqual([])
})
