import type { APIGatewayProxyEvent } from 'aws-lambda'
import { handler } from '../src/storefront.js'
import { client } from '../src/tables.js'

afterEach(() => jest.restoreAllMocks())

test('GET /orders leaves out the attribute that tx adds to an order', async () => {
  const order = { orderId: 'r-1', userName: 'ada', total: 4 }
  jest.spyOn(client, 'send').mockImplementation(async () => ({ Items: [{ ...order, obRevision: 'a1b2c3' }] }))

  const { body } = await handler({ httpMethod: 'GET', resource: '/orders' } as APIGatewayProxyEvent)

  expect(JSON.parse(body)).toEqual([order])
})
