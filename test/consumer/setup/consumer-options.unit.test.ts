import { describe, expect, expectTypeOf, it } from 'vitest'
import { createConsumer } from '../../../lib/consumer/create-consumer.js'
import { type ConsumedEvent, on } from '../../../lib/consumer/message/subscription.js'
import { type ConsumerHandlerOptions, defineConsumer } from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderCancelled, orderPaid } from '../../support/events.js'
import { thrownBy } from '../../support/thrown-by.js'

// The compiler checks these lines. If a line with `@ts-expect-error` compiles, that is an error.
const inbox = { effects: 'transaction', tableName: 't' } as const
const outside = { effects: 'outside', tableName: 't' } as const
const effect = on(orderPaid, (event, tx) => tx.put({ Item: { pk: event.eventId, cents: event.data.cents } }))
const note = on(orderCancelled, (event) => event.data.reason.trim())

describe('the types of a handler', () => {
  it("give it the data of its definition's schema", () => {
    // @ts-expect-error -- `total` is not in the schema
    on(orderPaid, (event) => event.data.total)
    // @ts-expect-error -- `total` is not in the schema
    on(orderPaid, (event, tx) => tx.put({ Item: { total: event.data.total } }))
    // @ts-expect-error -- the handler is for another event
    on(orderPaid, (_: ConsumedEvent<'OrderCancelled', { reason: string }>) => undefined)
    expect([effect.kind, note.kind]).toEqual(['transactional', 'plain'])
  })

  it('allow `tx` only with a transactional inbox', () => {
    expect(createConsumer({ name: 'c', events: [note, effect], inbox })).toBeTypeOf('function')
    expect(createConsumer({ name: 'c', events: [note], inbox: outside })).toBeTypeOf('function')
    // @ts-expect-error -- no inbox
    expect(() => createConsumer({ name: 'c', events: [note, effect] })).toThrow('`events[1]`')
    // @ts-expect-error -- the inbox is for outside effects
    expect(() => createConsumer({ name: 'c', events: [effect], inbox: outside })).toThrow('`events[0]`')
  })
})

describe('the types of `hold`', () => {
  const hold = {
    start: 'here',
    deadlineSeconds: 60,
    retrySeconds: 5,
    queueUrl: 'q',
    deadLetterQueueUrl: 'd',
  } as const

  it('need `allEventsOf`, which needs a transactional inbox, in the types and at run time', () => {
    const events = [effect]
    expect(createConsumer({ name: 'c', events, inbox, allEventsOf: 'Order', hold })).toBeTypeOf('function')
    // @ts-expect-error -- `allEventsOf` is missing
    expect(() => createConsumer({ name: 'c', events, inbox, hold })).toThrow('`hold`')
    // @ts-expect-error -- no transactional inbox
    expect(() => createConsumer({ name: 'c', events: [note], allEventsOf: 'Order', hold })).toThrow(
      '`allEventsOf`',
    )
    // @ts-expect-error -- no transactional inbox
    expect(() => createConsumer({ name: 'c', events: [note], inbox: outside, allEventsOf: 'Order' })).toThrow(
      '`allEventsOf`',
    )
  })
})

it('one typed constant of options fits consumers with any `effects`', () => {
  const mail = defineConsumer('Mail', { allEvents: true, effects: 'outside' })
  const options: ConsumerHandlerOptions = { concurrency: 2 }
  expect(recordConsumer(mail, { '*': () => undefined }, options).handler).toBeTypeOf('function')
  type Shared = Omit<ConsumerHandlerOptions, 'outbox' | 'client'>
  expectTypeOf<Shared>().toExtend<ConsumerHandlerOptions<'transaction'>>()
  expectTypeOf<Shared>().toExtend<ConsumerHandlerOptions<'outside'>>()
})

it.each([
  ['handler', () => on(orderPaid, undefined as never)],
  ['definition', () => on('OrderPaid' as never, () => undefined)],
])('`on` refuses an invalid %s', (path, use) => {
  expect(thrownBy(use)).toMatchObject({ code: 'INVALID_CONFIGURATION', details: { path } })
})
