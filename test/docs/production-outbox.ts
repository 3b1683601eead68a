import { Duration, type Stack } from 'aws-cdk-lib'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { shipping } from './guide-shop-events.js'
import { runSample, sampleWith } from './stack-samples.js'

export const DEPLOY = 'docs/guide/07-deploy.md'
const SIZE = { memorySize: 256, timeout: Duration.seconds(30) }

/** Adds the guide's set-up for production to the stack. */
export function addProductionOutbox(stack: Stack): TransactionalOutbox {
  return runSample(stack, `${sampleWith(DEPLOY, 'new TransactionalOutbox(')}return outbox`, {
    ordersFunction: handlerFunction(stack, 'Orders', SIZE),
    shippingFunction: handlerFunction(stack, 'Shipping', SIZE),
    shipping,
  })
}
