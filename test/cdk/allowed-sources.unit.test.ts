import { App, CfnParameter, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { parseRelayEnvironment } from '../../lib/environment.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { variables } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

function setUp(props: TransactionalOutboxProps = {}) {
  const app = new App()
  const [shop, team] = [new Stack(app, 'Shop'), new Stack(app, 'Team')]
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: false, ...props })
  const bus = props.customEventBus ? { customEventBus: outbox.customEventBus } : { eventBus: outbox.eventBus }
  const consume = (stack: Stack, sources: string[], origin: object = bus) => {
    const name = `Consumer${stack.node.children.length}`
    const definition = defineConsumer(name, { events: [orderPaid], effects: 'repeatable' })
    const handler = handlerFunction(stack, `${name}Handler`)
    return new OutboxConsumer(stack, name, definition, { ...origin, sources, handler, monitoring: false })
  }
  /** What the relay allows, after checking that the sweeper allows the same. */
  const allowed = () => {
    const template = Template.fromStack(shop)
    const [relay, sweeper] = ['OutboxRelay', 'OutboxSweeper'].map(
      (id) => parseRelayEnvironment(variables(template, id)).allowedSources,
    )
    expect(sweeper).toEqual(relay)
    return relay
  }
  return { shop, team, outbox, consume, allowed }
}

it.each([{}, { customEventBus: true }])(
  "allows the listed sources, and those of the app's consumers on its bus in any stack: %j",
  (props) => {
    const { shop, team, consume, allowed } = setUp({ ...props, additionalSources: ['stock'] })
    consume(shop, ['shop', 'carrier'])
    consume(team, ['billing', 'carrier', 'stock', 'aws.s3'])
    consume(team, ['staging'], { eventBus: new EventBus(team, 'Other') })
    expect(allowed()).toEqual(['shop', 'stock', 'billing', 'carrier'])
    expect(shop.dependencies).toEqual([])
  },
)

it("allows a source that the app has added to a consumer's rule", () => {
  const { team, consume, allowed } = setUp()
  consume(team, ['shop']).rule.addEventPattern({ source: ['legacy', { prefix: 'old.' }] })
  expect(allowed()).toEqual(['shop', 'legacy'])
})

it("allows a token of the outbox's stack, and does not depend on another stack for its token", () => {
  const { shop, team, consume } = setUp()
  consume(shop, [new CfnParameter(shop, 'Own').valueAsString])
  consume(team, [new CfnParameter(team, 'Foreign').valueAsString])
  const consumed = variables(Template.fromStack(shop), 'OutboxRelay')['OUTBOX_CONSUMED_SOURCES']
  expect(consumed).toContain('Own')
  expect(consumed).not.toContain('Foreign')
  expect(shop.dependencies).toEqual([])
})

it.each([
  [3, 4, 0],
  [4, undefined, 1],
])('with %i long sources, allows %s and warns %i times', (count, length, warnings) => {
  const { shop, team, consume, allowed } = setUp()
  for (const letter of 'abcd'.slice(0, count)) consume(team, [letter.repeat(256)])
  expect(allowed()?.length).toBe(length)
  const found = Annotations.fromStack(shop).findWarning('*', Match.stringLikeRegexp('tooManySources'))
  expect(found).toHaveLength(warnings)
})
