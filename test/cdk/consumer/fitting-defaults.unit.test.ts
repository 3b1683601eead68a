import { Annotations, Aspects, CfnParameter, Duration } from 'aws-cdk-lib'
import { CfnFunction, type FunctionProps } from 'aws-cdk-lib/aws-lambda'
import { describe, expect, it } from 'vitest'
import {
  type ConsumerStackSetup,
  type FewProps,
  handlerFunction,
  setUpConsumerStack,
} from '../../support/cdk/consumer-stack.js'
import { override, resource, variables, warningsOf } from '../../support/cdk/outbox-stack.js'

function withHandler(handler: Partial<FunctionProps>, props: FewProps = {}): ConsumerStackSetup {
  return setUpConsumerStack((stack) => ({ handler: handlerFunction(stack, 'Handler', handler), ...props }))
}

function deployed({ stack, template: synthesise }: ConsumerStackSetup) {
  const template = synthesise()
  const queue = resource(template, 'AWS::SQS::Queue', 'OutboxShippingQueue').Properties
  const mapping = resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxShippingMapping').Properties
  const environment = variables(template, 'Handler')
  return {
    visibility: Number(queue['VisibilityTimeout']),
    tries: (queue['RedrivePolicy'] as { maxReceiveCount: number }).maxReceiveCount,
    scaling: mapping['ScalingConfig'],
    deadline: Number(environment['OUTBOX_HOLD_DEADLINE_SECONDS']),
    retry: Number(environment['OUTBOX_HOLD_RETRY_SECONDS']),
    grace: Number(variables(template, 'OutboxSweeper')['OUTBOX_GRACE_SECONDS']),
    warnings: warningsOf(stack),
  }
}

const warned = (text: string): unknown[] => [expect.stringContaining(text)]

describe('a time-out that changes after addConsumer', () => {
  it('by an aspect changes the visibility', () => {
    const fixture = setUpConsumerStack()
    Aspects.of(fixture.consumer.handler).add({
      visit: (node) => {
        if (node instanceof CfnFunction) node.timeout = 60
      },
    })
    expect(deployed(fixture)).toMatchObject({ visibility: 360, warnings: [] })
  })

  it('by an override does too, and so does the batching window', () => {
    const fixture = setUpConsumerStack()
    override(fixture.consumer.handler, 'Timeout', 60)
    override(fixture.consumer.mapping, 'MaximumBatchingWindowInSeconds', 5)
    expect(deployed(fixture)).toMatchObject({ visibility: 365, warnings: [] })
  })

  it.each<[string, Duration, number]>([
    ['visibilityTimeout', Duration.seconds(100), 100],
    ['retention', Duration.minutes(10), 360],
  ])('warns when the given %s no longer fits', (prop, value, visibility) => {
    const fixture = setUpConsumerStack({ [prop]: value })
    override(fixture.consumer.handler, 'Timeout', 60)
    expect(deployed(fixture)).toMatchObject({ visibility, warnings: warned(`\`${prop}\``) })
  })

  it('warns when only the deployment knows it', () => {
    const fixture = setUpConsumerStack()
    const { valueAsNumber } = new CfnParameter(fixture.stack, 'Seconds', { type: 'Number' })
    override(fixture.consumer.handler, 'Timeout', valueAsNumber)
    expect(deployed(fixture)).toMatchObject({ visibility: 18, warnings: warned('`visibilityTimeout`') })
  })
})

describe('reserved concurrency', () => {
  it.each<[number, number | undefined, number | undefined, unknown[]]>([
    [5, undefined, 5, []],
    [5, 3, 3, []],
    [1100, undefined, 1000, []],
    [2000, undefined, undefined, []],
    [5, 6, 6, warned('`maxConcurrency`')],
    [1, undefined, 2, warned('`maxConcurrency`')],
    [0, undefined, 2, warned('disable the event source mapping')],
  ])('of %s with maxConcurrency %s limits the mapping to %s', (reserved, maxConcurrency, limit, warnings) => {
    const scaling = limit === undefined ? undefined : { MaximumConcurrency: limit }
    const fixture = withHandler({ reservedConcurrentExecutions: reserved }, { maxConcurrency })
    expect(deployed(fixture)).toMatchObject({ scaling, warnings })
  })

  it('that is set later counts, and the warning can be acknowledged', () => {
    const fixture = setUpConsumerStack()
    override(fixture.consumer.handler, 'ReservedConcurrentExecutions', 1)
    Annotations.of(fixture.consumer).acknowledgeWarning('serverless-outbox:reservedConcurrency')
    expect(deployed(fixture)).toMatchObject({ scaling: { MaximumConcurrency: 2 }, warnings: [] })
  })

  it('does not limit provisioned pollers, which Lambda would refuse', () => {
    const fixture = withHandler({ reservedConcurrentExecutions: 50 })
    override(fixture.consumer.mapping, 'ProvisionedPollerConfig.MaximumPollers', 2)
    expect(deployed(fixture)).toMatchObject({ scaling: undefined, warnings: [] })
  })
})

describe('a held event', () => {
  const HELD = { allEventsOf: 'Order', inbox: true, hold: {} }

  it.each([
    [1, 3],
    [23, 3],
    [1, 900],
  ])('waits for the sweeper, with a record age of %s h and a time-out of %s s', (hours, timeout) => {
    const fixture = withHandler({ timeout: Duration.seconds(timeout) }, HELD)
    override(fixture.outbox.relayMapping, 'MaximumRecordAgeInSeconds', hours * 3600)
    const { deadline, retry, grace, tries, visibility, warnings } = deployed(fixture)
    expect(deadline).toBeGreaterThan(grace + 60)
    expect(tries * retry).toBeGreaterThan(deadline)
    expect(tries).toBeLessThanOrEqual(1000)
    // A message that keeps failing must become a dead letter before SQS deletes it.
    expect(tries * visibility).toBeLessThan(Duration.days(14).toSeconds())
    expect(warnings).toEqual([])
  })

  it.each<[string, FewProps, number]>([
    ['deadline', { hold: { deadline: Duration.minutes(15) } }, 900],
    ['retryAfter', { hold: { retryAfter: Duration.seconds(1) } }, 995],
    ['retention', { retention: Duration.seconds(929) }, 900],
  ])('that a short %s ends earlier is a warning, not an error', (_, props, deadline) => {
    expect(deployed(setUpConsumerStack({ ...HELD, ...props }))).toMatchObject({
      deadline,
      warnings: expect.arrayContaining(warned('serverless-outbox:holdDeadline')),
    })
  })

  it('whose tries outlast the retention is a warning', () => {
    const hold = { deadline: Duration.hours(2), retryAfter: Duration.seconds(10) }
    const fixture = withHandler({ timeout: Duration.minutes(15) }, { ...HELD, hold })
    expect(deployed(fixture).warnings).toEqual(warned('serverless-outbox:holdTries'))
  })
})
