import { createConsumer, PermanentError, withTurns } from 'serverless-outbox'
import { newsletter } from './definitions.js'
import { type Issue, type Key, readItem } from './table.js'

const { EMAIL_URL, EMAIL_API_KEY } = process.env
if (!EMAIL_URL || !EMAIL_API_KEY) throw new Error('Set EMAIL_URL and EMAIL_API_KEY on this function')

export const handler = createConsumer(
  newsletter,
  {
    NewsletterRequested: withTurns(async ({ eventId, data: { issueId, key } }, turn) => {
      if (!(await readEmail(issueId, key))) return // a skipped email takes no turn
      await turn()
      const email = await readEmail(issueId, key) // again, because a turn can take minutes
      if (!email) return

      const response = await fetch(EMAIL_URL, {
        method: 'POST',
        headers: {
          Authorization: `Bearer ${EMAIL_API_KEY}`,
          'Content-Type': 'application/json',
          'Idempotency-Key': `newsletter-${eventId}`,
        },
        body: JSON.stringify({ from: 'shop@example.com', ...email }),
        signal: AbortSignal.timeout(10_000),
      })
      await response.body?.cancel()
      if (response.status === 422) throw new PermanentError('The email provider rejected the email')
      if (!response.ok) throw new Error(`The email provider responded with ${response.status}`)
    }),
  },
  { onReplay: 'ignore' },
)

/** Returns undefined if the mailing was stopped, or the member has unsubscribed since their page was read. */
async function readEmail(issueId: string, key: Key) {
  const [issue, member] = await Promise.all([
    readItem<Issue>({ pk: key.pk, sk: `ISSUE#${issueId}` }),
    readItem<{ email: string }>(key),
  ])
  if (!issue) throw new Error('The issue is not in ITEMS_TABLE')
  if (issue.stopped || !member) return undefined
  return { to: member.email, subject: issue.subject, text: issue.text }
}
