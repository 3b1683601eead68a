// The payment and email recipes under a rate limit, in exact time. The settings come from the code that their pages quote.

import { readFileSync } from 'node:fs'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { type RateLimitProps, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { addLimitedReceipts } from '../../../examples/recipes/email/rate-limit.js'
import { addLimitedPayments } from '../../../examples/recipes/payment/rate-limit.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { codeBlocks } from '../../support/docs/pages.js'
import { refused, shareOfRate } from './measures.js'
import { type Scenario, simulate } from './simulate.js'

const PAYMENT = 'examples/recipes/payment/README.md'
const EMAIL = 'examples/recipes/email/README.md'

function readTimeout(page: string): number {
  const section = readFileSync(page, 'utf8').split('## If your provider has a rate limit')[1]
  return Number(section?.match(/timeout of at least (\d+) seconds/)?.[1])
}

/** Runs the page's block with stand-ins that keep its props. */
function readSettings(page: string): Pick<Scenario, 'rate' | 'handlerTime' | 'batchSize' | 'timeout'> {
  const block = codeBlocks(page).find(({ code }) => code.includes('new RateLimit'))
  const consumers: { batchSize?: number; rateLimit: { props: RateLimitProps } }[] = []
  const scope = {
    Duration,
    RateLimit: class {
      readonly props: RateLimitProps
      constructor(_scope: unknown, _id: string, props: RateLimitProps) {
        this.props = props
      }
    },
    outbox: { addConsumer: (_: unknown, props: (typeof consumers)[number]) => consumers.push(props) },
  }
  const unused = ['stack', 'payments', 'charger', 'subscriptions', 'receipts', 'mailer']
  new Function(...Object.keys(scope), ...unused, String(block?.code))(...Object.values(scope))
  const consumer = consumers[0] ?? expect.unreachable(`${page} adds no consumer with a rate limit`)
  // A scenario cannot have this prop.
  expect(consumer).not.toHaveProperty('maxConcurrency')
  const { events, per, handlerTime } = consumer.rateLimit.props
  return {
    rate: [events, per.toSeconds()],
    handlerTime: handlerTime?.toSeconds(),
    batchSize: consumer.batchSize,
    timeout: readTimeout(page),
  }
}

describe.each([
  ['a new payment', PAYMENT, 1],
  ['a payment that searches before it charges', PAYMENT, 2],
  ['an email', EMAIL, undefined],
])('a backlog in which each event is %s', (_, page, calls) => {
  const backlog = (): Scenario => ({
    ...readSettings(page),
    backlogs: [150],
    calls,
    isOutside: true,
    computing: [256, 40],
  })

  it.each([200, 1_000])('gets 85%% of the rate if the provider answers in %i ms', async (latency) => {
    const scenario = { ...backlog(), latency }
    const { starts, errors } = await simulate(scenario)
    expect(shareOfRate(starts, scenario.rate)).toBeGreaterThan(0.85)
    expect([refused(starts, scenario.rate), errors]).toEqual([[], []])
  })

  it('can get less than half of the rate without `handlerTime`', async () => {
    const scenario = { ...backlog(), latency: 1_000, handlerTime: undefined }
    expect(shareOfRate((await simulate(scenario)).starts, scenario.rate)).toBeLessThan(0.5)
  })
})

it("synthesizes both recipes with their pages' timeouts, and without a note about the rate limit", () => {
  const stack = new Stack(new App({ context: { 'aws:cdk:disable-asset-staging': true } }))
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', monitoring: {} })
  const subscriptions = new TableV2(stack, 'Subscriptions', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
  })
  const addFunction = (id: string, page: string) =>
    handlerFunction(stack, id, { timeout: Duration.seconds(readTimeout(page)) })
  addLimitedPayments(stack, outbox, subscriptions, addFunction('Charger', PAYMENT))
  addLimitedReceipts(stack, outbox, addFunction('Mailer', EMAIL))
  const annotations = Annotations.fromStack(stack)
  annotations.hasNoInfo('*', Match.stringLikeRegexp('rate limit'))
  annotations.hasNoWarning('*', Match.stringLikeRegexp('rate limit'))
})
