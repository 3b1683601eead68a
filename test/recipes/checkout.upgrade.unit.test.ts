import { expect, it } from 'vitest'
import type * as Checkout from '../../examples/recipes/checkout/checkout.js'
import { releaseModules } from '../support/earlier-releases.js'
import { CONFIRMED, permutations, type Step, setUpOrder, UNDONE } from './set-up-order.js'

const released = await releaseModules<Pick<typeof Checkout, 'startCheckout' | 'step'>>('0.9.0', [
  'examples/recipes/checkout/checkout',
])

async function outcomeOf(beforeUpgrade: Step[], afterUpgrade: Step[]): Promise<string[]> {
  const { run, outcome } = await setUpOrder(released.startCheckout)
  await run(beforeUpgrade, released.step)
  await run(afterUpgrade)
  return outcome()
}

it.each<[Step[]]>([
  [['StockReserved', 'PaymentReceived', 'DeadlinePassed']],
  [['OutOfStock', 'PaymentReceived', 'DeadlinePassed']],
  [['StockReserved', 'DeadlinePassed']],
])('a checkout of 0.9.0 finishes as it would have, whichever of %j are still queued', async (events) => {
  for (const steps of permutations(events)) {
    const expected = await outcomeOf(steps, [])
    expect(expected).not.toEqual([])
    for (const at of steps.keys())
      expect(await outcomeOf(steps.slice(0, at), steps.slice(at)), `${steps} at ${at}`).toEqual(expected)
  }
})

it('a checkout of 0.9.0 that is paid after the upgrade waits for its stock', async () => {
  expect(await outcomeOf([], ['pay', 'DeadlinePassed', 'StockReserved'])).toEqual(CONFIRMED)
})

it('a repeated webhook does not revive an order that 0.9.0 has refunded', async () => {
  expect(await outcomeOf(['PaymentReceived', 'DeadlinePassed'], ['pay', 'StockReserved'])).toEqual(UNDONE)
})
