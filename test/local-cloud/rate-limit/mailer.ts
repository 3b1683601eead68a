// The function of every consumer in this folder. The local cloud answers its calls.

import { createConsumer, RetryLaterError } from 'serverless-outbox'
import { definitionOf } from './definitions.js'

const { NAME = '', EFFECTS } = process.env

async function post(path: string, body: string): Promise<void> {
  const response = await fetch(`https://mail.example.com/${path}`, { method: 'POST', body })
  if (response.status === 429) throw new RetryLaterError('Quota', { seconds: 86_400, pausesRateLimit: true })
  if (!response.ok) throw new Error(`The provider responded with ${response.status}`)
}

export const handler = createConsumer(
  definitionOf(NAME, EFFECTS === 'repeatable' ? EFFECTS : 'outside'),
  { [NAME]: ({ data }) => post('send', data.id) },
  { onError: (error) => post('errors', String(error)) },
)
