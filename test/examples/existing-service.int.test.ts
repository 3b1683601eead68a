import { expect, it } from 'vitest'
import { ShopStack } from '../../examples/existing-service/shop-stack.js'
import { setUpExample } from './set-up.js'

it('turns a checkout into an order, and keeps outbox items out of the lists', async () => {
  const { cloud } = await setUpExample((app) => new ShopStack(app, 'Shop'))
  const send = async (method: string, path: string, body?: object) => {
    const url = `${cloud.outputs['Shop']?.['ApiUrl']}${path}`
    const response = await fetch(url, { method, body: body && JSON.stringify(body) })
    return { status: response.status, body: await response.json() }
  }
  const items = [{ product: 'tea', price: 4 }]

  expect(await send('PUT', 'baskets/ada', { items: 'tea' })).toMatchObject({ status: 400 })
  const { body: basket } = await send('PUT', 'baskets/ada', { items })
  expect(await send('GET', 'baskets')).toEqual({ status: 200, body: [basket] })
  expect(await send('POST', 'baskets/ada/checkout')).toMatchObject({ status: 202 })
  expect(await send('POST', 'baskets/ada/checkout')).toMatchObject({ status: 404 })
  await cloud.waitForEvent(({ detailText }) => detailText.includes('tea'))
  await cloud.quiet()

  expect((await send('GET', 'baskets')).body).toEqual([])
  expect((await send('GET', 'orders')).body).toEqual([
    { orderId: expect.any(String), userName: 'ada', items, total: 4 },
  ])
})
