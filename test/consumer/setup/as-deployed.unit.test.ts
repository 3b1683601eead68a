import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type ConsumerDefinition, createConsumer, defineConsumer } from '../../../lib/index.js'
import { orderPaid, payment } from '../../support/events.js'
import { capturedOutput } from '../../support/output.js'
import { thrownBy } from '../../support/thrown-by.js'
import { eventBatch, failures, stubRetryVariables } from '../set-up.js'

const output = capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const events = [orderPaid]
const handlers = { OrderPaid: () => undefined }
const cache = defineConsumer('Cache', { events, effects: 'repeatable' })
const shipping = defineConsumer('Shipping', { events, effects: 'transaction' })
const ordered = defineConsumer('Shipping', { events, effects: 'transaction', order: 'fromFirst' })

function deployWith({ name }: ConsumerDefinition, variables: Record<string, string> = {}): void {
  vi.stubEnv('OUTBOX_CONSUMER_DEFINITION', name)
  vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
  vi.stubEnv('OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN', 'arn:aws:sqs:us-east-1:111122223333:queue')
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
}

const inbox = { OUTBOX_INBOX_TABLE_NAME: 'inbox', OUTBOX_INBOX_EFFECTS: 'transaction' }

describe('a definition under a construct that was deployed differently', () => {
  it.each([
    ['no inbox', shipping, {}, 'effects'],
    ['another inbox', shipping, { ...inbox, OUTBOX_INBOX_EFFECTS: 'outside' }, 'effects'],
    ['an inbox that it would not use', cache, inbox, 'effects'],
    ['no waiting', ordered, inbox, 'order'],
    ['waiting that it would not do', shipping, { ...inbox, OUTBOX_HOLD_DEADLINE_SECONDS: '60' }, 'order'],
  ])('refuses to start with %s', (_, definition, variables, path) => {
    deployWith(definition, variables)
    const error = thrownBy(() => createConsumer(definition, handlers))
    expect(error.details.path).toBe(path)
    expect(error.message).toContain('pass the same definition')
  })

  it('refuses to start under the construct of another definition', () => {
    deployWith(cache, { OUTBOX_CONSUMER_DEFINITION: 'Search', OUTBOX_CONSUMER_NAME: 'Cache' })
    expect(thrownBy(() => createConsumer(cache, handlers)).message).toMatch(
      /to be `Search`.*got `Cache`: pass the same definition/,
    )
  })

  it('starts under its own definition, whatever the consumer is named', () => {
    deployWith(cache, { OUTBOX_CONSUMER_NAME: 'former-name' })
    expect(createConsumer(cache, handlers)).toBeTypeOf('function')
  })

  it('refuses to start under a construct that names no definition', () => {
    deployWith(shipping, inbox)
    vi.stubEnv('OUTBOX_CONSUMER_DEFINITION', undefined)
    expect(() => createConsumer(shipping, handlers)).toThrow(/has no definition: pass the same definition/)
  })

  it('warns at its start if it has no retries', async () => {
    deployWith(cache)
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).toMatch(/"level":"WARN".*deployed without retries/)
  })

  it('does not warn if it has them', async () => {
    deployWith(cache)
    stubRetryVariables()
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).not.toContain('deployed without retries')
  })

  it.each([
    [{}, 'Cache'],
    [{ OUTBOX_CONSUMER_NAME: 'former-name' }, 'former-name'],
  ])('with %j, is named %s', async (variables, name) => {
    deployWith(cache, variables)
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).toContain(`"service":"${name}"`)
  })
})

describe('a definition in a function that no construct has connected', () => {
  beforeEach(() => void vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand'))

  it('handles events, and warns that it has no retries', async () => {
    const OrderPaid = vi.fn()
    expect(await createConsumer(cache, { OrderPaid })(eventBatch(payment('a')))).toEqual(failures())
    expect(OrderPaid).toHaveBeenCalledOnce()
    expect(output()).toMatch(/"level":"WARN".*deployed without retries/)
  })

  it("needs only the table's name for an inbox", () => {
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    expect(createConsumer(shipping, handlers)).toBeTypeOf('function')
  })

  it('refuses an order that waits, because it has no queue to hold an event in', () => {
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    const error = thrownBy(() => createConsumer(ordered, handlers))
    expect(error.details.path).toBe('order')
    expect(error.message).toContain('`addConsumer`')
  })
})
