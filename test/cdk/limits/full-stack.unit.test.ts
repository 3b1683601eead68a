import { CfnResource, type Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { messageOf, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const MAX_RESOURCES = 500
const CONSUMERS = Array.from({ length: 12 }, (_, index) => `Reader${index}`)

const OF_CONSUMER = [
  'consumer-dead-letters',
  'consumer-undelivered',
  'consumer-stalled',
  'consumer-new-dead-letters',
  'consumer-failing',
  'consumer-crashing',
]

/** The consumers' stack, to which the app adds this many resources of its own. */
function setUp(compact: boolean, ownResources: number): Stack {
  const { stack, outbox } = setUpOutboxStack((scope) => ({
    compact,
    monitoring: { topic: new Topic(scope, 'Pager') },
  }))
  for (const name of CONSUMERS)
    outbox.addConsumer(defineConsumer(name, { events: [orderPaid], effects: 'transaction' }), {
      handler: handlerFunction(stack, `${name}Function`),
    })
  for (let index = 0; index < ownResources; index += 1)
    new CfnResource(stack, `Own${index}`, { type: 'AWS::SNS::Topic' })
  return stack
}

describe.each([
  ['a keeper for each consumer', false, [...OF_CONSUMER, 'keeper-failing']],
  ['a shared keeper', true, OF_CONSUMER],
])('a stack with %s', (_, compact, alarms) => {
  const ours = Template.fromStack(setUp(compact, 0)).toJSON()['Resources']
  const room = MAX_RESOURCES - Object.keys(ours).length

  it("has every consumer's alarms, and all our other resources, when it is exactly full", () => {
    const stack = setUp(compact, room)
    const template = Template.fromStack(stack)
    const names = Object.values(template.findResources('AWS::CloudWatch::Alarm')).map(({ Properties }) =>
      String(Properties.AlarmName).replace(/-[0-9A-F]{8}-/, ' '),
    )

    expect(names.filter((name) => name.includes('Reader'))).toEqual(
      CONSUMERS.flatMap((consumer) => alarms.map((alarm) => `Shop-Outbox-${consumer} ${alarm}`)),
    )
    expect(Object.keys(template.toJSON()['Resources'])).toHaveLength(MAX_RESOURCES)
    expect(template.toJSON()['Resources']).toMatchObject(ours)
    expect(warningsOf(stack)).toEqual([])
  })

  it('fails synth with one more resource', () => {
    expect(messageOf(() => Template.fromStack(setUp(compact, room + 1)))).toContain(
      "Number of resources in stack 'Shop': 501 is greater than allowed maximum of 500",
    )
  })
})
