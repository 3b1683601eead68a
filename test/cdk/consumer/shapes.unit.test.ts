import { defineConsumer } from 'serverless-outbox'
import { describe, expect, it } from 'vitest'
import { handlerFunction, setUpConsumerStack, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { messageOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

describe('a consumer of an event with a `shape`', () => {
  const definition = { events: [{ ...orderPaid, shape: 'flat' as const }] }

  it.each([{ filter: { data: { a: [1] } } }, { fifo: true }])('rejects %j', (props) => {
    expect(messageOf(() => setUpConsumerStack({ definition, ...props }))).toContain('it has a `shape`')
  })

  it.each<[{ allEvents?: true; allEventsOf?: string }, UntypedProps, number]>([
    [{ allEvents: true }, {}, 0],
    [{ allEvents: true }, { filter: { data: { a: [1] } } }, 1],
    [{ allEventsOf: 'Order' }, {}, 1],
    [{ allEventsOf: 'Invoice' }, {}, 0],
  ])('another consumer with %j and %j causes %i warnings about the event', (selection, props, count) => {
    const { stack, outbox } = setUpConsumerStack({ definition })
    const audit = defineConsumer('Audit', { ...selection, effects: 'repeatable' })
    outbox.addConsumer(audit, { ...props, handler: handlerFunction(stack, 'Audit') })
    expect(warningsOf(stack).filter((text) => text.includes('does not get `OrderPaid`'))).toHaveLength(count)
  })
})
