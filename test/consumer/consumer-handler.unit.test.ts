import { createConsumerWithoutInbox, defineConsumer } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { thingHappened } from '../support/events.js'
import { capturedOutput } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

capturedOutput()
afterEach(() => vi.unstubAllEnvs())

const cache = defineConsumer('Cache', { events: [thingHappened], effects: 'repeatable' })

describe('createConsumerWithoutInbox', () => {
  it('handles events, and reports failures per message', async () => {
    const handled: string[] = []
    const handler = createConsumerWithoutInbox(cache, {
      ThingHappened: ({ data }) => void handled.push(data.text),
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
    const mail = defineConsumer('Mail', { events: [thingHappened], effects: 'outside' })
    const error = thrownBy(() =>
      Reflect.apply(createConsumerWithoutInbox, undefined, [mail, { ThingHappened() {} }]),
    )
    expect(error.details.path).toBe('effects')
    expect(error.message).toContain('use `createConsumer`')
  })

  it('refuses to start if its construct has an inbox', () => {
    vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
    vi.stubEnv('OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN', 'arn:aws:sqs:eu-west-1:111122223333:q')
    vi.stubEnv('OUTBOX_CONSUMER_DEFINITION', 'Cache')
    vi.stubEnv('OUTBOX_INBOX_EFFECTS', 'outside')
    expect(thrownBy(() => createConsumerWithoutInbox(cache, { ThingHappened() {} })).details.path).toBe(
      'effects',
    )
  })
})
