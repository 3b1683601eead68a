import { EventBus } from 'aws-cdk-lib/aws-events'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, setUpOutboxStack } from '../support/cdk/outbox-stack.js'
import { expectOutboxWarning, outboxErrors } from './synth-errors.js'

const defaultTemplate = setUpOutboxStack().template()
const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }

it('the outbox creates a bus only if none is given', () => {
  defaultTemplate.resourceCountIs('AWS::Events::EventBus', 1)
  setUpOutboxStack((stack) => ({ eventBus: EventBus.fromEventBusName(stack, 'Bus', 'company') }))
    .template()
    .resourceCountIs('AWS::Events::EventBus', 0)
})

it('rejects a bus in another Region, because PutEvents cannot reach it', () => {
  const { template } = setUpOutboxStack(
    (stack) => ({
      eventBus: EventBus.fromEventBusArn(
        stack,
        'Bus',
        'arn:aws:events:us-east-1:111122223333:event-bus/company',
      ),
    }),
    { env: { region: 'eu-west-1' } },
  )
  expect(messageOf(template)).toContain(
    '[Shop/Outbox] Expected `eventBus` to be in eu-west-1, the Region of the outbox, got one in us-east-1. Send to a bus in eu-west-1 with a rule that forwards to the other.',
  )
})

it('warns that a bus in another account must let this account send', () => {
  const { stack } = setUpOutboxStack(
    (stack) => ({
      eventBus: EventBus.fromEventBusArn(
        stack,
        'Theirs',
        'arn:aws:events:eu-west-1:444455556666:event-bus/theirs',
      ),
    }),
    ENV,
  )
  expectOutboxWarning(stack, 'foreignBus', /lets the account 111122223333 call/)
})

describe('`source`', () => {
  it.each<[string, TransactionalOutboxProps, string]>([
    [
      'the prefix `aws.`',
      { source: 'aws.orders' },
      'Expected `source` to not begin with `aws.`, which EventBridge reserves for AWS, got `aws.orders` (string)',
    ],
    [
      'the prefix `AWS.`',
      { source: 'AWS.orders' },
      'Expected `source` to not begin with `aws.`, which EventBridge reserves for AWS, got `AWS.orders` (string)',
    ],
    ['an empty string', { source: '' }, 'Expected `source` to have 1 to 256 characters, got `` (string)'],
  ])('rejects %s', (_, props, error) => {
    expect(outboxErrors(props)).toEqual([error])
  })

  it('accepts a name that begins with `aws` but not with `aws.`', () => {
    expect(setUpOutboxStack({ source: 'awsome.orders' }).template).not.toThrow()
  })

  it('accepts an emoji in `source`', () => {
    expect(setUpOutboxStack({ source: 'shop🛒' }).outbox.source).toBe('shop🛒')
  })
})
