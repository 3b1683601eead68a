import { describe, expect, it } from 'vitest'
import { handlerFunction, setUpOlderConsumerStack } from '../../support/cdk/consumer-stack.js'
import { messageOf, warningsOf } from '../../support/cdk/outbox-stack.js'

describe('a consumer of an event with a `shape`', () => {
  const events = [{ type: 'OrderPaid', aggregateType: 'Order', shape: 'flat' }]

  it.each([{ filter: { data: { a: [1] } } }, { fifo: true }])('rejects %j', (props) => {
    expect(messageOf(() => setUpOlderConsumerStack({ events, ...props }))).toContain('it has a `shape`')
  })

  it.each([
    [{ allEvents: true }, 0],
    [{ allEvents: true, filter: { data: { a: [1] } } }, 1],
    [{ allEventsOf: 'Order' }, 1],
    [{ allEventsOf: 'Invoice' }, 0],
  ])('another consumer with %j causes %i warnings about the event', (selection, count) => {
    const { stack, outbox } = setUpOlderConsumerStack({ events })
    outbox.addConsumer('Audit', { ...selection, handler: handlerFunction(stack, 'Audit') } as never)
    expect(warningsOf(stack).filter((text) => text.includes('does not get `OrderPaid`'))).toHaveLength(count)
  })
})
