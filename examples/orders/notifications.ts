import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { createConsumer, deliveryOf, PermanentError } from 'serverless-outbox'
import * as z from 'zod'
import { notifications } from './consumers.js'

// Sends a thank-you email for each payment. The inbox records the event before and after sending, so the email is sent
// once, unless a crash, an error or a timeout comes in between. The mail service gets a key to detect that duplicate.

// Without time-outs, a call that gets no response hangs until the function's time is up.
const requestHandler = { connectionTimeout: 10_000, socketTimeout: 2_000 }
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ requestHandler }))
const queues = new SQSClient({})
const QueueUrl = process.env['MAIL_QUEUE_URL'] ?? ''
const TableName = process.env['ADDRESS_TABLE_NAME'] ?? ''

export const handler = createConsumer(notifications, {
  OrderPaid: async (event) => {
    const { eventId, aggregateId: orderId, data } = event
    const to = await specialAddress(orderId)
    // The prefix keeps this email apart from any other that the same event causes.
    const idempotencyKey = `thank-you-${eventId}`
    const mail = { template: 'thank-you', orderId, to, total: data.total, idempotencyKey }
    const command = new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(mail) })
    // The signal keeps a try that has run out of time from sending the email later.
    await queues.send(command, { abortSignal: deliveryOf(event).signal })
  },
})

/** Support can enter an address for an order. Without one, the mail service uses the customer's own. */
async function specialAddress(orderId: string): Promise<string | undefined> {
  const Key = { pk: `ORDER#${orderId}` }
  const { Item } = await documents.send(new GetCommand({ TableName, Key, ConsistentRead: true }))
  const address = z.email().optional().safeParse(Item?.['address'])
  // Trying again cannot help, so the event becomes a dead letter with this reason. Redrive it after the correction.
  if (!address.success) throw new PermanentError('AddressRejected')
  return address.data
}
