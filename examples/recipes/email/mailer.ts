import { createConsumer } from 'serverless-outbox'
import { receipts } from './receipts.js'

const { EMAIL_URL, EMAIL_API_KEY } = process.env
if (!EMAIL_URL || !EMAIL_API_KEY) throw new Error('Set EMAIL_URL and EMAIL_API_KEY on this function')

export const handler = createConsumer(
  receipts,
  {
    ReceiptRequested: async ({ eventId, aggregateId, data }) => {
      const response = await fetch(EMAIL_URL, {
        method: 'POST',
        headers: {
          Authorization: `Bearer ${EMAIL_API_KEY}`,
          'Content-Type': 'application/json',
          'Idempotency-Key': `receipt-${eventId}`,
        },
        // Use only the event, so that every retry sends the same request.
        body: JSON.stringify({
          from: 'shop@example.com',
          to: data.to,
          subject: `Your receipt for order ${aggregateId}`,
          text: `You paid ${data.total}. Thank you!`,
        }),
        signal: AbortSignal.timeout(10_000),
      })
      await response.body?.cancel()
      if (!response.ok) throw new Error(`The email provider responded with ${response.status}`)
    },
  },
  { onReplay: 'ignore' },
)
