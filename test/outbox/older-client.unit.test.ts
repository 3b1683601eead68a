// The package trial's step `old-clients` does this with the real clients of 3.927 and 3.928.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer, Outbox } from '../../lib/index.js'
import { orderPaid } from '../support/events.js'
import { thrownBy } from '../support/thrown-by.js'

beforeEach(() => void vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox'))
afterEach(() => vi.unstubAllEnvs())

const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' })

const CLIENTS = {
  plain: () => new DynamoDBClient({ region: 'eu-west-1' }),
  document: () => DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'eu-west-1' })),
}

describe.each([
  ['an outbox', (client) => new Outbox({ tableName: 'orders', source: 'shop', client })],
  ['a consumer', (client) => createConsumer(shipping, { OrderPaid: () => undefined }, { client })],
])('%s', (_, create) => {
  it.each(Object.entries(CLIENTS))('takes a current %s client', (_, newClient) => {
    expect(() => create(newClient())).not.toThrow()
  })

  it.each(Object.entries(CLIENTS))('refuses a %s client of an SDK before 3.928', (_, newClient) => {
    const client = newClient()
    Reflect.deleteProperty(client.config, 'protocol')
    client.middlewareStack.remove('serializerMiddleware')
    expect(thrownBy(() => create(client))).toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: 'client' },
      message: expect.stringMatching(/3\.928 or later.*or leave out `client`/),
    })
  })
})
