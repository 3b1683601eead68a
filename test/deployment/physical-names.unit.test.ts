import { App, Stack } from 'aws-cdk-lib'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { shipping } from '../support/cdk/defined-consumer.js'
import { synthesise } from './cloudformation/deployed-template.js'

const IS_NAME = /^(\w*Name|StatementId)$/
/** A policy's name is only unique within its role, and a metric's name only refers to a metric. */
const NEED_NOT_BE_UNIQUE = /^(PolicyName|MetricName)$/

/** Returns the names that must be unique in the account. */
function namesOf(stackName: string): readonly string[] {
  const stack = new Stack(new App(), 'Shop', { stackName })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    customEventBus: true,
    migration: 'listen',
    archive: true,
    eventArchive: {},
    monitoring: { topic: new Topic(stack, 'Bell'), dashboard: true },
  })
  outbox.addConsumer(shipping, { handler: handlerFunction(stack) })
  return [...synthesise(stack).template.resources.values()].flatMap(({ Type, Properties }) =>
    Object.entries(Properties).flatMap(([name, value]) =>
      IS_NAME.test(name) && !NEED_NOT_BE_UNIQUE.test(name) && typeof value === 'string'
        ? [`${Type} ${value}`]
        : [],
    ),
  )
}

it('two stack names share no physical name, so the app can be deployed twice in one account', () => {
  const dev = namesOf('shop-dev')
  const prod = new Set(namesOf('shop-prod'))
  expect(dev.length).toBeGreaterThan(0)
  expect(dev.filter((name) => prod.has(name))).toEqual([])
})
