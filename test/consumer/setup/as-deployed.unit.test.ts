import { afterEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer, Outbox } from '../../../lib/index.js'
import { RecordedTable } from '../../../lib/testing/recorded-table.js'
import { orderPaid, payment } from '../../support/events.js'
import { capturedOutput } from '../../support/output.js'
import { thrownBy } from '../../support/thrown-by.js'
import { eventBatch, stubRetryVariables } from '../set-up.js'

const output = capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const events = [orderPaid]
const handlers = { OrderPaid: () => undefined }
const cache = defineConsumer('Cache', { events, effects: 'repeatable' })
const shipping = defineConsumer('Shipping', { events, effects: 'transaction' })
const ordered = defineConsumer('Shipping', { events, effects: 'transaction', order: 'fromFirst' })

function deployWith(variables: Record<string, string>): void {
  vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
  vi.stubEnv('OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN', 'arn:aws:sqs:us-east-1:111122223333:queue')
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
}

const inbox = { OUTBOX_INBOX_TABLE_NAME: 'inbox', OUTBOX_INBOX_TTL_SECONDS: '60' }

describe('a definition under a construct that was deployed differently', () => {
  it.each([
    ['no inbox', shipping, {}, 'effects'],
    ['another inbox', shipping, { ...inbox, OUTBOX_INBOX_EFFECTS: 'outside' }, 'effects'],
    ['an inbox that it would not use', cache, inbox, 'effects'],
    ['no waiting', ordered, inbox, 'order'],
    ['waiting that it would not do', shipping, { ...inbox, OUTBOX_HOLD_DEADLINE_SECONDS: '60' }, 'order'],
  ])('refuses to start with %s', (_, definition, variables, path) => {
    deployWith(variables)
    const error = thrownBy(() => createConsumer(definition, handlers))
    expect(error.details.path).toBe(path)
    expect(error.message).toContain('pass the same definition')
  })

  it('refuses to start under the construct of another definition', () => {
    deployWith({ OUTBOX_CONSUMER_DEFINITION: 'Search', OUTBOX_CONSUMER_NAME: 'Cache' })
    expect(thrownBy(() => createConsumer(cache, handlers)).message).toMatch(
      /to be `Search`.*got `Cache`: pass the same definition/,
    )
  })

  it('starts under its own definition, whatever the consumer is named', () => {
    deployWith({ OUTBOX_CONSUMER_DEFINITION: 'Cache', OUTBOX_CONSUMER_NAME: 'former-name' })
    expect(createConsumer(cache, handlers)).toBeTypeOf('function')
  })

  it("starts under the older form's inbox, which does not name its effects", () => {
    deployWith(inbox)
    expect(createConsumer(shipping, handlers)).toBeTypeOf('function')
  })

  it('warns at its start if it has no retries', async () => {
    deployWith({})
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).toMatch(/"level":"WARN".*deployed without retries/)
  })

  it('does not warn if it has them', async () => {
    deployWith({})
    stubRetryVariables()
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).not.toContain('deployed without retries')
  })

  it.each([
    [{}, 'Cache'],
    [{ OUTBOX_CONSUMER_NAME: 'former-name' }, 'former-name'],
  ])('with %j, is named %s', async (variables, name) => {
    deployWith(variables)
    await createConsumer(cache, handlers)(eventBatch(payment('a')))
    expect(output()).toContain(`"service":"${name}"`)
  })
})

describe('a write without a table name, in a consumer with an outbox', () => {
  it.each([
    ["the inbox's own table", 'inbox', undefined, ['shop']],
    ["an inbox in the outbox's table", 'shop', 'true', ['shop']],
    ['an inbox in another table of yours', 'shipments', 'true', []],
  ])('beside %s, goes to the only table that it can mean', async (_, inboxTable, isShared, tables) => {
    deployWith({ OUTBOX_INBOX_TABLE_NAME: inboxTable })
    vi.stubEnv('OUTBOX_INBOX_IS_SHARED', isShared)
    const { client, writes } = new RecordedTable({
      tableName: inboxTable,
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      checksKeys: true,
      marshallOptions: {},
      hasInbox: true,
    })
    vi.stubEnv('OUTBOX_CONSUMER_NAME', 'recorded')
    const outbox = new Outbox({ tableName: 'shop', source: 'shop', client })
    await createConsumer(
      shipping,
      { OrderPaid: (_event, tx) => tx.put({ Item: { pk: 'a', sk: 'b' } }) },
      { outbox, client },
    )(eventBatch(payment('a')))

    expect(writes).toMatchObject(tables.map((TableName) => ({ Put: { TableName } })))
    expect(output().includes('two of your tables')).toBe(tables.length === 0)
  })
})
