// An app that runs without a type check can still make these calls. A consumer that is then moved under another construct
// ID or name loses its queues and its inbox, so the error must say how to move it.
import { OutboxConsumer, type TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

type Call = (outbox: TransactionalOutbox, props: object) => unknown

it.each<[string, Call, string]>([
  [
    "`addConsumer('Name', props)`",
    (outbox, props) => Reflect.apply(outbox.addConsumer, outbox, ['Shipping', props]),
    "got 'Shipping'",
  ],
  [
    '`new OutboxConsumer(scope, id, props)`',
    (outbox, props) => Reflect.construct(OutboxConsumer, [outbox, 'Shipping', { ...props, outbox }]),
    'got another object',
  ],
])('%s fails, and says to move the consumer on 0.16.0 with its construct ID and its name', (_, call, got) => {
  const { stack, outbox } = setUpOutboxStack()
  const run = () => call(outbox, { events: ['OrderPaid'], handler: handlerFunction(stack) })

  expect(run).toThrow(
    expect.objectContaining({
      code: 'INVALID_CONFIGURATION',
      message: expect.stringMatching(
        `\`defineConsumer\` returns, ${got}.*0\\.16\\.0.*keep its construct ID and its name`,
      ),
    }),
  )
})
