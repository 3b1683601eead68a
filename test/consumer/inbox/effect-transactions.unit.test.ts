import { BatchGetCommand, DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, vi } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { createConsumer, defineConsumer } from '../../../lib/index.js'
import { orderPaid, payment } from '../../support/events.js'
import { canceled, rawClient } from '../../support/mocked-outbox.js'
import { capturedOutput } from '../../support/output.js'
import { eventBatch } from '../set-up.js'

const output = capturedOutput()
const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' })
const named = (name: string, message = '') => Object.assign(new Error(message), { name })
const denied = (table: string) =>
  named(
    'AccessDeniedException',
    `not authorized on resource: arn:aws:dynamodb:eu-west-1:111122223333:table/${table} because`,
  )

/** The log of a handler whose commit fails with this error. */
async function logOf(error: Error, table: { TableName?: string } = {}): Promise<string> {
  vi.stubEnv(ENVIRONMENT.inboxTableName, 'inbox')
  const client = DynamoDBDocumentClient.from(rawClient())
  mockClient(client)
    .on(BatchGetCommand)
    .resolves({ Responses: { inbox: [] } })
    .on(TransactWriteCommand)
    .rejects(error)
  const onError = vi.fn()
  const handler = createConsumer(
    shipping,
    { OrderPaid: (_, tx) => tx.put({ ...table, Item: { id: 'shipment' } }) },
    { client, onError, reportBatchItemFailures: true },
  )
  await handler(eventBatch(payment('o-1')))
  expect(onError.mock.calls[0]?.[0]).toBe(error)
  return output()
}

describe('a write without `TableName`', () => {
  it.each([
    ['a denial', denied('inbox')],
    [
      'a key that does not fit',
      named('ValidationException', 'The provided key element does not match the schema'),
    ],
    [
      'a cancellation for a key',
      canceled('None', { Code: 'ValidationError', Message: 'Missing the key pk in the item' }),
    ],
  ])('is named as the cause of %s', async (_, error) => {
    expect(await logOf(error)).toMatch(/action 0.*`TableName`.*`inbox.table`.*"eventType":"OrderPaid"/)
  })

  it.each([
    ['a denial for another table', denied('inbox-2')],
    ['a wrong expression', named('ValidationException', 'Attribute name is a reserved keyword')],
    ['an outage', named('InternalServerError')],
  ])('is not blamed for %s', async (_, error) => {
    expect(await logOf(error)).not.toContain('TableName')
  })

  it("is not blamed if the inbox is in the app's table, where a grant is the fix", async () => {
    vi.stubEnv(ENVIRONMENT.inboxIsShared, 'true')
    expect(await logOf(denied('inbox'))).not.toContain('TableName')
  })
})

it('a write to another table is not blamed if the inbox is denied', async () => {
  expect(await logOf(denied('inbox'), { TableName: 'shipments' })).not.toContain('TableName')
})
