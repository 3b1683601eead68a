import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { type ConsumerDefinition, defineConsumer } from '../../../lib/consumer/setup/define-consumer.js'
import { orderCancelled, orderPaid } from '../events.js'
import { handlerFunction, type UntypedProps } from './consumer-stack.js'

export const shipping = defineConsumer('Shipping', {
  events: [orderPaid, orderCancelled],
  effects: 'transaction',
})
export const ledger = defineConsumer('Ledger', {
  events: [orderPaid],
  effects: 'transaction',
  order: 'fromFirst',
})
export const audit = defineConsumer('Audit', { allEvents: true, effects: 'repeatable' })

export interface DefinedConsumerSetup {
  readonly stack: Stack
  readonly consumer: OutboxConsumer
}

/** The stack `Shop` with the consumer `Consumer`, which knows only a bus. Its props are not type-checked. */
export function setUpDefinedConsumer(
  definition: ConsumerDefinition,
  props: UntypedProps | ((stack: Stack) => UntypedProps) = {},
): DefinedConsumerSetup {
  const stack = new Stack(new App(), 'Shop')
  const given = typeof props === 'function' ? props(stack) : props
  const consumer = new OutboxConsumer(stack, 'Consumer', definition, {
    eventBus: EventBus.fromEventBusName(stack, 'Bus', 'orders'),
    source: 'orders',
    monitoring: {},
    ...('handler' in given ? {} : { handler: handlerFunction(stack) }),
    ...given,
  } as never)
  return { stack, consumer }
}
