// A function that would not keep to its `rateLimit` must not start.

import { afterEach, expect, it, vi } from 'vitest'
import { createConsumerWithoutInbox, defineConsumer } from '../../../lib/index.js'
import { parseRateLimit } from '../../../lib/rate-limit-variable.js'
import { orderPaid } from '../../support/events.js'

afterEach(() => void vi.unstubAllEnvs())

it('`createConsumerWithoutInbox` refuses a rate limit', () => {
  vi.stubEnv('OUTBOX_RATE_LIMIT', 'limit 525 25')
  const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'repeatable' })
  expect(() => createConsumerWithoutInbox(shipping, { OrderPaid: () => undefined })).toThrow(
    /`rateLimit` .* use `createConsumer`/,
  )
})

it('a malformed variable is refused', () => {
  expect(() => parseRateLimit({ OUTBOX_RATE_LIMIT: 'limit 0 25' })).toThrow(
    /`OUTBOX_RATE_LIMIT` to be as the construct's `rateLimit` prop sets it/,
  )
})
