// A provider charges, its answer is lost, and it forgets the idempotency key after 24 hours. The handler does nothing to
// protect itself, and the consumers have the default props. Each has a trouble of its own, during the same two days.
// test/guarantees/provider-keys.unit.test.ts tries the other kinds of consumer, and crashes.

import { Lambda } from '@aws-sdk/client-lambda'
import { SQS } from '@aws-sdk/client-sqs'
import { defineConsumer } from 'serverless-outbox'
import { beforeAll, expect, it } from 'vitest'
import { orderPlaced } from '../docs/contexts/docs/order-writer.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { PROVIDER_URL } from './fake-provider.js'
import { addGuideStack, pageFunction } from './guide-stack.js'

const CONSUMERS = ['Outage', 'Paused', 'Throttled'] as const
const HANDLER = `
import { createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from '../docs/contexts/docs/order-writer.js'
const name = process.env.OUTBOX_CONSUMER_NAME
export const handler = createConsumer(defineConsumer(name, { events: [orderPlaced], effects: 'outside' }), {
  async OrderPlaced({ eventId, aggregateId }) {
    const response = await fetch('${PROVIDER_URL}/charges', {
      method: 'POST',
      headers: { 'Idempotency-Key': name + eventId },
      body: JSON.stringify({ reference: name + ' ' + aggregateId }),
    })
    if (!response.ok) throw new Error('The provider answered ' + response.status)
  },
})`

const weekend = await setUpBadWeekend((app) => {
  const { stack, outbox } = addGuideStack(app)
  for (const name of CONSUMERS)
    outbox.addConsumer(defineConsumer(name, { events: [orderPlaced], effects: 'outside' }), {
      handler: pageFunction(stack, `${name}Function`, HANDLER),
    })
})
const { cloud, provider } = weekend

const place = (aggregateId: string) => weekend.publish(orderPlaced, { aggregateId, data: { total: 20 } })
const countCharges = (consumer: string, order: string): number =>
  provider.effects('charges').filter(({ reference }) => reference === `${consumer} ${order}`).length

beforeAll(async () => {
  const lambda = new Lambda(cloud.clientConfig)
  const FunctionName = cloud.physicalId('Shop/ThrottledFunction')
  const lost = provider.fail('charges', { only: 'first', takesEffect: true })
  await place('first')
  expect(await weekend.command(['pause', '--consumer', 'Paused'])).toMatchObject({ code: 0 })
  await lambda.putFunctionConcurrency({ FunctionName, ReservedConcurrentExecutions: 0 })
  await place('second')

  // Any longer, and SQS itself would make dead letters of the throttled messages.
  await cloud.clock.skip('26h')
  await lambda.deleteFunctionConcurrency({ FunctionName })
  lambda.destroy()
  await weekend.endAfter('22h', lost)
  expect(await weekend.command(['resume', '--consumer', 'Paused'])).toMatchObject({ code: 0 })
  await cloud.clock.skip('20m')
}, 240_000)

it('only the consumers that could not retry in time give up without a last try', () => {
  const wasTooLate = (name: string) => cloud.logLines(`Shop/${name}Function`).join().includes('RetryTooLate')
  expect(CONSUMERS.filter(wasTooLate)).toEqual(['Paused', 'Throttled'])
})

it.each(CONSUMERS)('%s charges once for the event whose answer was lost', (consumer) => {
  expect(countCharges(consumer, 'first')).toBe(1)
})

it.each(CONSUMERS)(
  '%s charges for the event whose first try came during the trouble, or after it',
  (consumer) => {
    expect(countCharges(consumer, 'second')).toBe(1)
  },
)

it.each(CONSUMERS)(
  "a redrive in the SQS console does not charge again for %s's dead letter",
  async (consumer) => {
    const sqs = new SQS(cloud.clientConfig)
    const arnOf = (queue: string) => cloud.attribute(`Shop/Outbox/${consumer}/${queue}`, 'Arn')
    const countRefusals = () =>
      cloud.logLines(`Shop/${consumer}Function`).filter((line) => line.includes('RetryTooLate')).length
    const before = countRefusals()
    await sqs.startMessageMoveTask({ SourceArn: arnOf('DeadLetterQueue'), DestinationArn: arnOf('Queue') })
    sqs.destroy()
    await cloud.clock.advance('1m')
    expect(countRefusals()).toBeGreaterThan(before)
    expect(countCharges(consumer, 'first')).toBe(1)
  },
)

it.each(CONSUMERS)(
  "%s's dead letter is redriven on the third day only with --include-old",
  async (consumer) => {
    expect(await weekend.command(['redrive', '--all', '--consumer', consumer])).toMatchObject({
      code: 1,
      out: expect.stringMatching(/the provider may have forgotten its idempotency key.*\b0 redriven/s),
    })
    await cloud.clock.skip('1m')
    expect(countCharges(consumer, 'first')).toBe(1)

    await weekend.redrive(consumer)
    expect(countCharges(consumer, 'first')).toBe(2)
  },
)
