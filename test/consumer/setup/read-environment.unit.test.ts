import { afterEach, describe, expect, it, vi } from 'vitest'
import { createConsumer } from '../../../lib/consumer/create-consumer.js'
import { on } from '../../../lib/consumer/message/subscription.js'
import type { ConsumerOptions } from '../../../lib/consumer/setup/consumer-options.js'
import { orderPaid } from '../../support/events.js'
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

afterEach(() => {
  vi.unstubAllEnvs()
})

describe('createConsumer in a deployed function', () => {
  it("reads the name, inbox and hold from the construct's variables", () => {
    for (const [name, value] of Object.entries({
      OUTBOX_CONSUMER_NAME: 'c',
      OUTBOX_CONSUMER_QUEUE_URL: 'q',
      OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL: 'd',
      OUTBOX_INBOX_TABLE_NAME: 't',
      OUTBOX_INBOX_PARTITION_KEY: 'id',
      OUTBOX_INBOX_SORT_KEY: '',
      OUTBOX_INBOX_TTL_ATTRIBUTE: 'ttl',
      OUTBOX_INBOX_TTL_SECONDS: '3024000',
      OUTBOX_HOLD_DEADLINE_SECONDS: '900',
      OUTBOX_HOLD_RETRY_SECONDS: '10',
    }))
      vi.stubEnv(name, value)
    const options = {
      ...holding,
      name: undefined,
      inbox: { effects: 'transaction' },
      hold: { start: 'here' },
    }
    expect(create(options)).toBeTypeOf('function')
    vi.stubEnv('OUTBOX_HOLD_DEADLINE_SECONDS', 'soon')
    expect(thrownBy(() => create(options)).details.path).toBe('hold.deadlineSeconds')
  })

  it.each<[string, Record<string, string>, unknown, string]>([
    [
      'has an inbox and the handler does not',
      { OUTBOX_INBOX_EFFECTS: 'transaction' },
      valid,
      'inbox.effects',
    ],
    [
      'has another kind of inbox than the handler',
      { OUTBOX_INBOX_EFFECTS: 'outside' },
      { ...valid, inbox },
      'inbox.effects',
    ],
    [
      'has `hold` and the handler does not',
      { OUTBOX_INBOX_EFFECTS: 'transaction', OUTBOX_HOLD_DEADLINE_SECONDS: '900' },
      { ...holding, hold: undefined },
      'hold',
    ],
  ])('refuses to start if the construct %s', (_, variables, options, path) => {
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
    const error = thrownBy(() => create(options))
    expect([error.code, error.details.path]).toEqual(['INVALID_CONFIGURATION', path])
  })

  it('explains how to test a consumer if the variables are missing', () => {
    const { message } = thrownBy(() =>
      createConsumer({ events: valid.events, inbox: { effects: 'transaction' } }),
    )
    expect(message).toMatch(/OUTBOX_CONSUMER_NAME.*got `undefined`\. /)
    expect(message).toMatch(/module of their own.*`recordConsumer`.*docs\/testing\.md#a-consumer/)
  })
})

describe('with `inbox: true` in the construct', () => {
  const deployed = (inbox: unknown) => {
    vi.stubEnv('OUTBOX_CONSUMER_NAME', 'c')
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    vi.stubEnv('OUTBOX_INBOX_TTL_SECONDS', '3024000')
    return createConsumer({ events: [on(orderPaid, () => undefined)], inbox: inbox as never })
  }

  it.each(['transaction', 'outside'])('the handler may choose %s effects', (effects) => {
    expect(() => deployed({ effects })).not.toThrow()
  })

  it('a handler without an inbox is an error, because it would skip no duplicates', () => {
    expect(thrownBy(() => deployed(undefined)).details.path).toBe('inbox')
  })
})
