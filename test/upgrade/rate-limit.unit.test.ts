// A function whose code would ignore its `rateLimit` must not start.

import { Duration } from 'aws-cdk-lib'
import { RateLimit } from 'serverless-outbox/cdk'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import * as current from '../../lib/index.js'
import { setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { variablesAsText } from '../support/cdk/template-variables.js'
import { releaseCode } from '../support/earlier-releases.js'

const { template } = setUpConsumerStack((stack) => ({
  rateLimit: new RateLimit(stack, 'Provider', { events: 2, per: Duration.seconds(1) }),
}))
const [variables] = Object.values(template().findResources('AWS::Lambda::Function'))
  .map(({ Properties }) => Properties.Environment?.Variables)
  .filter((found) => found?.OUTBOX_RATE_LIMIT !== undefined)

beforeEach(() => {
  for (const [name, value] of Object.entries(variablesAsText(variables))) vi.stubEnv(name, value)
  vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'shipping')
})
afterEach(() => void vi.unstubAllEnvs())

const schema = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
} as const
const eventOf = (code: typeof current) =>
  code.defineEvent('OrderPaid', { version: 1, aggregateType: 'Order', schema })

function start(
  code: typeof current,
  create: typeof current.createConsumerWithoutInbox = code.createConsumer,
) {
  const definition = code.defineConsumer('Shipping', { events: [eventOf(code)], effects: 'repeatable' })
  return create(definition, { OrderPaid: () => undefined })
}

const REFUSAL = /the rateLimit needs a bundle with serverless-outbox 0\.13\.0 or later/

it("today's `createConsumer` starts", () => {
  expect(start(current)).toBeTypeOf('function')
})

it('`createConsumerWithoutInbox` refuses to start', () => {
  expect(() => start(current, current.createConsumerWithoutInbox)).toThrow(
    /`rateLimit` .* use `createConsumer`/,
  )
})

it('a malformed variable is refused', () => {
  vi.stubEnv('OUTBOX_RATE_LIMIT', 'table 0 25')
  expect(() => start(current)).toThrow(
    /`OUTBOX_RATE_LIMIT` to be as the construct's `rateLimit` prop sets it/,
  )
})

it('0.12.0 refuses to start', async () => {
  const code = await releaseCode('0.12.0')
  expect(() => start(code)).toThrow(REFUSAL)
})

it('the older form of 0.3.0 refuses to start', async () => {
  const code = await releaseCode('0.3.0')
  expect(() => code.createConsumer({ events: [code.on(eventOf(code), () => undefined)] })).toThrow(REFUSAL)
})
