import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { holdSettings, inboxTable } from '../../../lib/consumer/setup/read-environment.js'
import { createConsumer, defineConsumer } from '../../../lib/index.js'
import { orderPaid } from '../../support/events.js'
import { thrownBy } from '../../support/thrown-by.js'
import { DAY, stubHoldVariables, stubInboxVariables } from '../set-up.js'

const ledger = defineConsumer('Ledger', { events: [orderPaid], effects: 'transaction', order: 'fromHere' })
const start = () => createConsumer(ledger, { OrderPaid: () => undefined })

afterEach(() => vi.unstubAllEnvs())

it("the inbox's table and the times of held events come from the construct's variables", () => {
  const environment = {
    OUTBOX_INBOX_TABLE_NAME: 't',
    OUTBOX_INBOX_PARTITION_KEY: 'id',
    OUTBOX_INBOX_SORT_KEY: '',
    OUTBOX_INBOX_TTL_ATTRIBUTE: 'ttl',
    OUTBOX_INBOX_TTL_SECONDS: '60',
    OUTBOX_HOLD_DEADLINE_SECONDS: '900',
    OUTBOX_HOLD_RETRY_SECONDS: '10',
  }
  expect(inboxTable(environment)).toEqual({
    tableName: 't',
    keys: { partitionKey: 'id' },
    ttlAttribute: 'ttl',
    ttlSeconds: 60,
  })
  expect(holdSettings(environment)).toEqual({ deadlineSeconds: 900, retrySeconds: 10 })
})

it("only the name of the inbox's table has no default", () => {
  expect(inboxTable({ OUTBOX_INBOX_TABLE_NAME: 't' })).toEqual({
    tableName: 't',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
    ttlAttribute: 'expiresAt',
    ttlSeconds: 35 * DAY,
  })
})

describe('an ordered consumer', () => {
  beforeEach(() => {
    stubInboxVariables({ tableName: 't' })
    stubHoldVariables(900, 10)
  })

  it('starts with all of its variables', () => {
    expect(start()).toBeTypeOf('function')
  })

  it.each([
    ['OUTBOX_INBOX_TABLE_NAME', undefined],
    ['OUTBOX_INBOX_TTL_SECONDS', '0'],
    ['OUTBOX_INBOX_TTL_SECONDS', '0.5'],
    ['OUTBOX_HOLD_DEADLINE_SECONDS', undefined],
    ['OUTBOX_HOLD_DEADLINE_SECONDS', 'soon'],
    ['OUTBOX_HOLD_RETRY_SECONDS', '3601'],
    ['OUTBOX_CONSUMER_QUEUE_URL', undefined],
    ['OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL', ''],
  ])('refuses to start if %s is %j', (variable, value) => {
    vi.stubEnv(variable, value)
    const error = thrownBy(start)
    expect([error.code, error.details.path]).toEqual(['INVALID_CONFIGURATION', variable])
  })
})

it('`createConsumer` explains how to test a consumer if the variables are missing', () => {
  const { message } = thrownBy(start)
  expect(message).toMatch(/OUTBOX_INBOX_TABLE_NAME.*got `undefined`\. /)
  expect(message).toMatch(/module of their own.*`recordConsumer`.*docs\/testing\.md#a-consumer/)
})
