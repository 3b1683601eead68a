import { Aspects, CfnParameter, Duration, Fn, type Stack } from 'aws-cdk-lib'
import { CfnQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import { describe, expect, it } from 'vitest'
import { setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { override, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { setUpExistingApp } from './set-up-existing-app.js'

const DAY = 86_400
const onlyInProduction = (value: unknown) => Fn.conditionIf('IsProduction', value, { Ref: 'AWS::NoValue' })

describe('a mapping that ignores partial responses', () => {
  const error = expect.stringMatching(/Expected `reportBatchItemFailures: true` .* Lambda deletes/)

  it("is refused if it is the app's own", () => {
    const { stack } = setUpExistingApp({ mapping: { reportBatchItemFailures: false } })
    expect(synthErrorsOf(stack)).toEqual([error])
  })

  it("is refused if an override has changed the consumer's", () => {
    const { stack, consumer } = setUpConsumerStack()
    override(consumer.mapping, 'FunctionResponseTypes', [])
    expect(synthErrorsOf(stack)).toEqual([error])
  })

  it('gets only a warning if a condition decides', () => {
    const { stack, consumer } = setUpConsumerStack()
    override(consumer.mapping, 'FunctionResponseTypes', onlyInProduction(['ReportBatchItemFailures']))
    expect(warningsOf(stack)).toEqual([expect.stringContaining('ownMappingResponses')])
  })
})

describe("an aspect that sets each queue's retention", () => {
  function setUp(retention: (stack: Stack) => number, props = {}): Stack {
    const { stack } = setUpConsumerStack(props)
    const messageRetentionPeriod = retention(stack)
    Aspects.of(stack).add({
      visit: (node) => {
        if (node instanceof CfnQueue) node.messageRetentionPeriod = messageRetentionPeriod
      },
    })
    return stack
  }

  it('is refused if dead letters would expire before the keeper moves them', () => {
    expect(synthErrorsOf(setUp(() => 4 * DAY))).toEqual([
      expect.stringMatching(
        /Shipping\/DeadLetterQueue' .*`retentionPeriod: Duration.days\(14\)`, got 345600.*aspect/,
      ),
    ])
  })

  it('is refused if dead letters would outlive `keepDeadLettersFor`', () => {
    const stack = setUp(() => 14 * DAY, { retry: { keepDeadLettersFor: Duration.days(4) } })
    expect(synthErrorsOf(stack)).toEqual([expect.stringContaining('`retentionPeriod: Duration.days(4)`')])
  })

  it('is accepted if it agrees with `keepDeadLettersFor`', () => {
    expect(warningsOf(setUp(() => 4 * DAY, { retry: { keepDeadLettersFor: Duration.days(4) } }))).toEqual([])
  })

  it('gets only a warning if only the deployment knows the value', () => {
    const stack = setUp((scope) => new CfnParameter(scope, 'Seconds', { type: 'Number' }).valueAsNumber)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/only the deployment knows.*overridden/)])
  })
})

describe('a dead-letter queue with a dead-letter queue of its own', () => {
  it('is refused, because reading the dead letters would move them on', () => {
    const { stack } = setUpExistingApp((scope) => ({
      dead: { deadLetterQueue: { queue: new Queue(scope, 'Parked'), maxReceiveCount: 1 } },
    }))
    expect(synthErrorsOf(stack)).toEqual([
      expect.stringContaining("'Shop/Dead' has a dead-letter queue of its own"),
    ])
  })

  it('gets only a warning if a condition decides', () => {
    const { stack, dead } = setUpExistingApp()
    const policy = { deadLetterTargetArn: new Queue(stack, 'Parked').queueArn, maxReceiveCount: 1 }
    override(dead, 'RedrivePolicy', onlyInProduction(policy))
    expect(warningsOf(stack)).toEqual([expect.stringContaining('deadLettersMoveOn')])
  })
})
