import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  type Alarm,
  AlarmRule,
  AlarmStatusWidget,
  CompositeAlarm,
  Dashboard,
} from 'aws-cdk-lib/aws-cloudwatch'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'

type Use = (operations: Stack, all: Alarm[]) => void

/** The stack `Operations` uses the alarms of the stack `Shop`. */
function synth(use: Use, limit = 500) {
  const app = new App({ context: { '@aws-cdk/core:stackResourceLimit': limit } })
  const [shop, operations] = [new Stack(app, 'Shop'), new Stack(app, 'Operations')]
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop' })
  const mail = outbox.addConsumer('Mail', { events: ['OrderPaid'], handler: handlerFunction(shop) })
  use(
    operations,
    Object.values({ ...outbox.monitoring?.alarms, ...outbox.monitoring?.monitorConsumer(mail) }),
  )
  const { Resources, Outputs = {} } = Template.fromStack(shop).toJSON()
  return {
    resources: Object.keys(Resources),
    exports: Object.keys(Outputs).join(),
    operations: JSON.stringify(Template.fromStack(operations)),
    isDeployedAfterShop: operations.dependencies.includes(shop),
  }
}

const listAll: Use = (stack, all) => {
  new CompositeAlarm(stack, 'Any', { alarmRule: AlarmRule.anyOf(...all) })
  new Dashboard(stack, 'Board').addWidgets(
    new AlarmStatusWidget({ alarms: all, title: all.map((one) => one.alarmName).join() }),
  )
}

const pickStalled: Use = (stack, all) => {
  const picked = all.filter(({ node }) => node.id === 'ConsumerStalled')
  new CompositeAlarm(stack, 'Any', { alarmRule: AlarmRule.anyOf(...picked) })
}

const roomy = synth(listAll)
/** Just room for the resources that never give way, and the heartbeat's queue. */
const full = roomy.resources.filter((id) => !/NewDeadLetters|ConsumerStalled|Placeholder/.test(id)).length

it('a list of all alarms in another stack imports only those that earlier releases had', () => {
  expect(roomy.exports).toContain('ConsumerDeadLetters')
  expect(roomy.exports).not.toMatch(/NewDeadLetters|ConsumerStalled/)
  for (const name of ['consumer-stalled', 'consumer-new-dead-letters', '[0-9A-F]{8}-new-dead-letters'])
    expect(roomy.operations.match(new RegExp(`:alarm:Shop-Outbox-[\\w-]*${name}`, 'g'))).toHaveLength(2)
})

it('such a list lets a full stack leave the new alarms out, and does not name them', () => {
  const { resources, operations } = synth(listAll, full)
  expect(resources.join()).not.toMatch(/NewDeadLetters|ConsumerStalled/)
  expect(operations).not.toMatch(/new-dead-letters|consumer-stalled/)
})

it('a stack that picks a new alarm is deployed after it, and keeps it in a full stack', () => {
  expect(synth(pickStalled)).toMatchObject({ exports: '', isDeployedAfterShop: true })
  expect(synth(pickStalled, full).resources.join()).toContain('ConsumerStalled')
})
