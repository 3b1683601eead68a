import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { OutboxConsumer, OutboxMonitoring, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { alarmsOf } from '../../support/cdk/monitored-stack.js'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const ALARM = 'AWS::CloudWatch::Alarm'
const OUTBOX_ALARMS = 8

it('`monitoring: false` creates no alarms and no heartbeat rule', () => {
  const off = setUpOutboxStack({ monitoring: false })
  const without = off.template()
  expect(off.outbox.monitoring).toBeUndefined()
  without.resourceCountIs('AWS::CloudWatch::Alarm', 0)
  without.resourceCountIs('AWS::Events::Rule', 0)
})

/** The first consumer with an inbox gives the outbox its scheduled check. */
const VERIFY_ALARMS = 2

describe('the alarms of a consumer', () => {
  it("are in the consumer's stack, and need no exports", () => {
    const app = new App()
    const shop = new Stack(app, 'Shop')
    const team = new Stack(app, 'Shipping')
    const outbox = new TransactionalOutbox(shop, 'Outbox', { monitoring: { dashboard: true } })
    outbox.addConsumer(shipping, { scope: team, handler: handlerFunction(team) })
    Template.fromStack(shop).resourceCountIs(ALARM, OUTBOX_ALARMS + VERIFY_ALARMS)
    const template = Template.fromStack(team)
    expect(
      Object.values(template.findResources(ALARM))
        .map(({ Properties }) => Properties.AlarmName.replace(/-[0-9A-F]{8}-/, ' '))
        .sort(),
    ).toEqual([
      'Shipping consumer-crashing',
      'Shipping consumer-dead-letters',
      'Shipping consumer-failing',
      'Shipping consumer-new-dead-letters',
      'Shipping consumer-stalled',
      'Shipping consumer-undelivered',
      'Shipping-DeadLetterKeeper keeper-failing',
    ])
    expect(shop.dependencies).toEqual([])
    expect(JSON.stringify([template.toJSON(), Template.fromStack(shop).toJSON()])).not.toContain(
      'Fn::ImportValue',
    )
  })

  it('are returned by `monitorConsumer`, which creates none twice', () => {
    const { outbox, stack, template } = setUpOutboxStack()
    const handler = handlerFunction(stack)
    const consumer = new OutboxConsumer(stack, 'Shipping', shipping, { outbox, handler })
    const alarms = outbox.monitoring?.monitorConsumer(consumer)
    expect(Object.keys(alarms ?? {})).toEqual([
      'consumerDeadLetters',
      'consumerUndelivered',
      'consumerStalled',
      'consumerNewDeadLetters',
      'consumerFailing',
      'consumerCrashing',
      'keeperFailing',
    ])
    expect(outbox.monitoring?.monitorConsumer(consumer)).toBe(alarms)
    template().resourceCountIs(ALARM, OUTBOX_ALARMS + VERIFY_ALARMS + 7)
  })

  it('are left out with `monitoring: false`', () => {
    const { outbox, stack, template } = setUpOutboxStack({ monitoring: false })
    outbox.addConsumer(shipping, { handler: handlerFunction(stack) })
    expect([...alarmsOf(template()).keys()]).toEqual([])
  })
})

describe('a separate OutboxMonitoring', () => {
  it('adds the alarms to an outbox with `monitoring: false`', () => {
    const { outbox, stack, template } = setUpOutboxStack({ monitoring: false })
    new OutboxMonitoring(stack, 'Watch', { outbox })
    template().resourceCountIs(ALARM, OUTBOX_ALARMS)
  })

  it('rejects an outbox that already has alarms', () => {
    const { outbox } = setUpOutboxStack()
    expect(messageOf(() => new OutboxMonitoring(new Stack(new App(), 'Other'), 'Watch', { outbox }))).toBe(
      "OutboxMonitoring at 'Other/Watch' cannot be built:\n- Expected `outbox` to be built with `monitoring: false`, got one that already has alarms",
    )
  })
})
