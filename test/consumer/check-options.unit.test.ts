import { expect, it } from 'vitest'
import { createConsumer, on } from '../../lib/index.js'
import { orderPaid } from '../support/events.js'
import { thrownBy } from '../support/thrown-by.js'

const events = [on(orderPaid, () => undefined)]

it('explains how to test a consumer if the variables are missing', () => {
  const { message } = thrownBy(() => createConsumer({ events, inbox: { effects: 'transaction' } }))
  expect(message).toMatch(/OUTBOX_CONSUMER_NAME.*got `undefined`\. /)
  expect(message).toMatch(/module of their own.*`recordConsumer`.*docs\/testing\.md#a-consumer/)
})

it.each([
  [undefined, 'got `undefined`'],
  [null, 'got `null`'],
  ['5', 'got `5` (string)'],
])('shows the value in the error if the options are %j', (options, ending) => {
  const { message } = thrownBy(() => createConsumer(options as never))
  expect(message.slice(-ending.length)).toBe(ending)
})
