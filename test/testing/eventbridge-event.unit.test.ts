import { eventBridgeEvent, recordOutbox, sqsEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { orderPaid, payment, thingHappened } from '../support/events.js'

it('eventBridgeEvent can give the second event of a version the same metadata as a real transaction', async () => {
  const input = { aggregateId: 'a', aggregateVersion: 2, correlationId: 'c', data: { text: '' } }
  const [first, second] = [thingHappened.create(input), thingHappened.create(input)]
  const { outbox, events } = recordOutbox()
  await outbox.transact((tx) => tx.publish(first, second))

  const { detail } = eventBridgeEvent(second, { eventIndex: 1, eventCount: 2, versionIndex: 1 })

  expect(detail['metadata']).toEqual(events[1]?.metadata)
})

it('eventBridgeEvent and sqsEvent name an invalid argument', () => {
  expect(() => eventBridgeEvent(orderPaid as never)).toThrow('Expected `event` to be what `create`')
  expect(() => sqsEvent(eventBridgeEvent(payment('o-1')) as never)).toThrow(
    'Expected `bodies` to be an array',
  )
})
