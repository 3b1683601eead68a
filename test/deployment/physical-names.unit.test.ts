import { App, Stack } from 'aws-cdk-lib'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { synthesise } from './synthesise.js'

const IS_NAME = /^(\w*Name|StatementId)$/
/** Of a role's own policies, and of metrics that somebody else has. */
const IS_OF_ITS_OWNER = /^(PolicyName|MetricName)$/

/** What has a name that is its own in the account. */
function namesOf(stackName: string): readonly string[] {
  const stack = new Stack(new App(), 'Shop', { stackName })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    customEventBus: true,
    migration: 'listen',
    archive: true,
    eventArchive: {},
    monitoring: { topic: new Topic(stack, 'Bell'), dashboard: true },
  })
  outbox.addConsumer('Shipping', { events: ['OrderPaid'], handler: handlerFunction(stack), inbox: true })
  return [...synthesise(stack).template.resources.values()].flatMap(({ Type, Properties }) =>
    Object.entries(Properties).flatMap(([name, value]) =>
      IS_NAME.test(name) && !IS_OF_ITS_OWNER.test(name) && typeof value === 'string'
        ? [`${Type} ${value}`]
        : [],
    ),
  )
}

it('the same app can be deployed twice into one account, under two names of its stack', () => {
  const dev = namesOf('shop-dev')
  const prod = new Set(namesOf('shop-prod'))
  expect(dev.length).toBeGreaterThan(0)
  expect(dev.filter((name) => prod.has(name))).toEqual([])
})
