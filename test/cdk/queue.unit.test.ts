import { describe, expect, it } from 'vitest'
import { resource, setUpOutboxStack } from '../support/cdk/outbox-stack.js'

const QUEUES = ['OutboxDeadLetterQueue', 'OutboxRedriveQueue', 'OutboxRelayFailureQueue']
const defaultTemplate = setUpOutboxStack().template()

describe.each(QUEUES)('%s', (id) => {
  it('keeps messages for 14 days, and encrypts them', () => {
    expect(resource(defaultTemplate, 'AWS::SQS::Queue', id).Properties).toMatchObject({
      MessageRetentionPeriod: 14 * 24 * 60 * 60,
      SqsManagedSseEnabled: true,
    })
  })

  it('denies requests without TLS', () => {
    const { Queues, PolicyDocument } = resource(defaultTemplate, 'AWS::SQS::QueuePolicy', id).Properties
    expect(Queues).toEqual([{ Ref: expect.stringMatching(id) }])
    expect(PolicyDocument).toMatchObject({
      Statement: expect.arrayContaining([
        expect.objectContaining({
          Effect: 'Deny',
          Action: 'sqs:*',
          Condition: { Bool: { 'aws:SecureTransport': 'false' } },
        }),
      ]),
    })
  })
})

it.each(QUEUES.slice(1))(
  "%s cannot be another queue's dead-letter queue, which would bypass its policy",
  (id) => {
    expect(resource(defaultTemplate, 'AWS::SQS::Queue', id).Properties).toMatchObject({
      RedriveAllowPolicy: { redrivePermission: 'denyAll' },
    })
  },
)
