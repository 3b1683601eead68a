import { createConsumerWithoutInbox, on } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { thingHappened } from '../support/events.js'
import { capturedOutput } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const events = [on(thingHappened, () => undefined)]

describe('createConsumerWithoutInbox', () => {
  it('handles events, and reports failures per message', async () => {
    const handled: string[] = []
    const handler = createConsumerWithoutInbox({
      events: [on(thingHappened, ({ data }) => handled.push(data.text))],
    })
    const event = eventBridgeEvent(thingHappened.create({ aggregateId: 'a', data: { text: 'hello' } }))
    const Records = [
      {
        messageId: 'good',
        receiptHandle: 'r',
        attributes: {},
        eventSourceARN: 'arn:aws:sqs:eu-west-1:111122223333:q',
        eventSource: 'aws:sqs',
        body: JSON.stringify(event),
      },
      {
        messageId: 'bad',
        receiptHandle: 'r',
        attributes: {},
        eventSourceARN: 'arn:aws:sqs:eu-west-1:111122223333:q',
        eventSource: 'aws:sqs',
        body: 'no event',
      },
    ]
    expect(await handler({ Records })).toEqual({ batchItemFailures: [{ itemIdentifier: 'bad' }] })
    expect(handled).toEqual(['hello'])
  })

  it('refuses an inbox, instead of running without it', () => {
    const options = { name: 'mailer', events, inbox: { effects: 'outside', tableName: 'inbox' } } as const
    // @ts-expect-error
    expect(thrownBy(() => createConsumerWithoutInbox(options)).details.path).toBe('inbox')
  })

  it('refuses to start if its construct has an inbox', () => {
    vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
    vi.stubEnv('OUTBOX_INBOX_TTL_SECONDS', '60')
    expect(thrownBy(() => createConsumerWithoutInbox({ events })).details.path).toBe('inbox')
  })
})
