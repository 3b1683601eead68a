import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { alarmsOf } from '../../support/cdk/monitored-stack.js'
import { setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const ACCOUNT = '111122223333'
const HERE = { env: { account: ACCOUNT, region: 'eu-west-1' } }

function watchedMetric(template: Template): object {
  const { Namespace, MetricName, Dimensions } = alarmsOf(template).get('no-heartbeat') ?? {}
  return { Namespace, MetricName, Dimensions }
}

const byInvocations = {
  Namespace: 'AWS/Lambda',
  MetricName: 'Invocations',
  Dimensions: [{ Name: 'FunctionName', Value: { Ref: expect.stringMatching(/^OutboxSweeper/) } }],
}

describe('the no-heartbeat alarm', () => {
  it("leaves out the bus dimension on the default bus, whose metrics don't have it", () => {
    const { template } = setUpOutboxStack((stack) => ({
      eventBus: EventBus.fromEventBusName(stack, 'Bus', 'default'),
    }))
    expect(watchedMetric(template())).toEqual({
      Namespace: 'AWS/Events',
      MetricName: 'MatchedEvents',
      Dimensions: [
        { Name: 'RuleName', Value: { Ref: expect.stringMatching(/^OutboxMonitoringHeartbeatRule/) } },
      ],
    })
  })

  it('watches the rule on a bus that is imported by ARN from the same account', () => {
    const arn = `arn:aws:events:eu-west-1:${ACCOUNT}:event-bus/company`
    const { template } = setUpOutboxStack(
      (stack) => ({ eventBus: EventBus.fromEventBusArn(stack, 'Bus', arn) }),
      HERE,
    )
    expect(watchedMetric(template())).toMatchObject({
      Namespace: 'AWS/Events',
      Dimensions: [{ Name: 'EventBusName', Value: 'company' }, { Name: 'RuleName' }],
    })
  })

  it.each([
    ['is in another account', '444455556666', HERE],
    ['may be in another account', ACCOUNT, undefined],
  ])(
    "counts the sweeper's invocations instead of creating a rule, if the bus %s",
    (_, account, stackProps) => {
      const arn = `arn:aws:events:eu-west-1:${account}:event-bus/company`
      const template = setUpOutboxStack(
        (stack) => ({ eventBus: EventBus.fromEventBusArn(stack, 'Bus', arn) }),
        stackProps,
      ).template()
      expect(watchedMetric(template)).toEqual(byInvocations)
      template.resourceCountIs('AWS::Events::Rule', 0)
    },
  )

  it('uses the plain name of a bus in another stack', () => {
    const app = new App()
    const eventBus = new EventBus(new Stack(app, 'Company'), 'Bus', { eventBusName: 'company' })
    const stack = new Stack(app, 'Shop')
    new TransactionalOutbox(stack, 'Outbox', { eventBus })
    expect(watchedMetric(Template.fromStack(stack))).toMatchObject({
      Dimensions: [{ Name: 'EventBusName', Value: 'company' }, { Name: 'RuleName' }],
    })
  })
})
