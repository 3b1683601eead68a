import { describe, expect, it } from 'vitest'
import { createConsumer } from '../../../lib/consumer/create-consumer.js'
import { on } from '../../../lib/consumer/message/subscription.js'
import type { ConsumerOptions } from '../../../lib/consumer/setup/consumer-options.js'
import { anythingGoes, orderPaid } from '../../support/events.js'
import { thrownBy } from '../../support/thrown-by.js'

const subscription = on(orderPaid, () => undefined)
const valid = { name: 'c', events: [subscription] }
const inbox = { effects: 'transaction', tableName: 't' } as const
const hold = {
  start: 'here',
  deadlineSeconds: 60,
  retrySeconds: 5,
  queueUrl: 'q',
  deadLetterQueueUrl: 'd',
} as const
const holding = { ...valid, inbox, allEventsOf: 'Order', hold }

const create = (options: unknown) => createConsumer(options as ConsumerOptions as never)

describe('createConsumer', () => {
  it.each<[string, unknown, string]>([
    ['no options', undefined, 'options'],
    ['an unknown option', { ...valid, retries: 3 }, 'retries'],
    ['an inbox without a name', { ...holding, name: undefined }, 'name'],
    ['a name with a separator', { ...valid, name: 'a#b' }, 'name'],
    ['a long name', { ...valid, name: 'x'.repeat(65) }, 'name'],
    ['no events', { ...valid, events: [] }, 'events'],
    ['`undefined` in `events`', { ...valid, events: [undefined] }, 'events[0]'],
    ['`inbox: null`', { ...valid, inbox: null }, 'inbox.effects'],
    ['`hold: null`', { ...holding, hold: null }, 'hold'],
    ['a definition without a handler', { ...valid, events: [orderPaid] }, 'events[0]'],
    ['two handlers of one type', { ...valid, events: [subscription, subscription] }, 'events[1]'],
    ['an unknown `inbox.effects`', { ...valid, inbox: { effects: 'both' } }, 'inbox.effects'],
    ['an inbox without a table', { ...valid, inbox: { effects: 'transaction' } }, 'inbox.tableName'],
    ['`inbox.ttlSeconds: 0`', { ...valid, inbox: { ...inbox, ttlSeconds: 0 } }, 'inbox.ttlSeconds'],
    [
      'a fraction as `inbox.ttlSeconds`',
      { ...valid, inbox: { ...inbox, ttlSeconds: 0.5 } },
      'inbox.ttlSeconds',
    ],
    ['an unknown `onUnknown`', { ...valid, onUnknown: 'drop' }, 'onUnknown'],
    [
      'an `onUnknown` that takes `tx` without an inbox',
      { ...valid, onUnknown: (_: unknown, tx: unknown) => tx },
      'onUnknown',
    ],
    ['an unknown `onReplay`', { ...valid, onReplay: 'drop' }, 'onReplay'],
    ['an `onError` that is not a function', { ...valid, onError: 'log' }, 'onError'],
    ['a signer without functions', { ...valid, contextSigner: {} }, 'contextSigner'],
    ['`concurrency: 0`', { ...valid, concurrency: 0 }, 'concurrency'],
    ['`concurrency: 101`', { ...valid, concurrency: 101 }, 'concurrency'],
    ['an empty `allEventsOf`', { ...holding, allEventsOf: '' }, 'events[0]'],
    [
      'an event of another aggregate type than `allEventsOf`',
      { ...holding, events: [on(anythingGoes, () => undefined)] },
      'events[0]',
    ],
    ['a hold without a start', { ...holding, hold: { ...hold, start: undefined } }, 'hold.start'],
    ['a first version below zero', { ...holding, hold: { ...hold, firstVersion: -1 } }, 'hold.firstVersion'],
    ['a hold without a queue', { ...holding, hold: { ...hold, queueUrl: undefined } }, 'hold.queueUrl'],
    [
      'a hold without a dead-letter queue',
      { ...holding, hold: { ...hold, deadLetterQueueUrl: '' } },
      'hold.deadLetterQueueUrl',
    ],
    [
      'a hold without a deadline',
      { ...holding, hold: { ...hold, deadlineSeconds: undefined } },
      'hold.deadlineSeconds',
    ],
    [
      'a wait of more than an hour',
      { ...holding, hold: { ...hold, retrySeconds: 3_601 } },
      'hold.retrySeconds',
    ],
  ])('refuses %s', (_, options, path) => {
    const error = thrownBy(() => create(options))
    expect(error.code).toBe('INVALID_CONFIGURATION')
    expect(error.details).toEqual({ path })
    expect(error.message).toContain(`Expected \`${path}\``)
  })

  it.each([
    [undefined, 'got `undefined`'],
    [null, 'got `null`'],
    ['5', 'got `5` (string)'],
  ])('shows the value in the error if the options are %j', (options, ending) => {
    const { message } = thrownBy(() => createConsumer(options as never))
    expect(message.slice(-ending.length)).toBe(ending)
  })

  it('refuses a `reportBatchItemFailures` that is not a boolean', () => {
    expect(() => create({ ...valid, reportBatchItemFailures: 'false' })).toThrow(
      'Expected `reportBatchItemFailures` to be true or false',
    )
  })
})
