import { createConsumer, PermanentError } from 'serverless-outbox'
import { newsletter } from './definitions.js'
import { type Issue, readItem } from './table.js'

const { EMAIL_URL, EMAIL_API_KEY } = process.env
if (!EMAIL_URL || !EMAIL_API_KEY) throw new Error('Set EMAIL_URL and EMAIL_API_KEY on this function')

export const handler = createConsumer(
  newsletter,
  {
    NewsletterRequested: async ({ eventId, data: { issueId, key } }) => {
      const issue = await readItem<Issue>({ pk: key.pk, sk: `ISSUE#${issueId}` })
      if (!issue) throw new Error('The issue is not in ITEMS_TABLE')
      if (issue.stopped) return
      const member = await readItem<{ email: string }>(key)
      if (!member) return // they have unsubscribed since their page was read

      const { subject, text } = issue
      const response = await fetch(EMAIL_URL, {
        method: 'POST',
        headers: {
          Authorization: `Bearer ${EMAIL_API_KEY}`,
          'Content-Type': 'application/json',
          'Idempotency-Key': `newsletter-${eventId}`,
        },
        body: JSON.stringify({ from: 'shop@example.com', to: member.email, subject, text }),
        signal: AbortSignal.timeout(10_000),
      })
      await response.body?.cancel()
      if (response.status === 422) throw new PermanentError('The email provider rejected the email')
      if (!response.ok) throw new Error(`The email provider responded with ${response.status}`)
    },
  },
  { onReplay: 'ignore' },
)
