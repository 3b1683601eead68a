import type { Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { billed, placed, shipped, uploaded } from '../../sources/events.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { setUpDefinedConsumer } from '../../support/cdk/defined-consumer.js'
import { resource, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

const define = (options: object) => defineConsumer('Consumer', { effects: 'transaction', ...options })

function addConsumer(options: object, props: object = {}): Stack {
  const { stack, outbox } = setUpOutboxStack({
    source: 'shop',
    additionalSources: ['billing'],
    monitoring: false,
  })
  outbox.addConsumer(define(options), { handler: handlerFunction(stack), scope: stack, ...props })
  return stack
}

function expectSources(stack: Stack, source: readonly string[], warning?: string): void {
  const rule = resource(Template.fromStack(stack), 'AWS::Events::Rule', 'ConsumerRule')
  expect(rule.Properties['EventPattern']).toMatchObject({ source })
  const ids = warningsOf(stack).flatMap((text) => /outbox:(\w*(?:source|plain)\w*)\]/i.exec(text)?.[1] ?? [])
  expect(ids).toEqual(warning === undefined ? [] : [warning])
}

it.each<[string, object, object, string[], string?]>([
  ['events of three sources', { events: [placed, billed, shipped] }, {}, ['shop', 'billing', 'carrier']],
  ['a list', { allEvents: true }, { sources: ['billing', 'web'] }, ['billing', 'web']],
  ['`allEvents`', { allEvents: true, events: [shipped] }, {}, ['shop', 'carrier', 'billing']],
  [
    "an order, which needs the aggregate's events of each source",
    { events: [billed], order: 'fromFirst' },
    {},
    ['billing', 'shop'],
  ],
  ['`allEventsOf`', { events: [placed], allEventsOf: placed.aggregateType }, {}, ['shop', 'billing']],
  ['a list of events', { events: [placed] }, {}, ['shop']],
  [
    "an order over the outbox's sources",
    { events: [placed, billed], order: 'fromFirst' },
    {},
    ['shop', 'billing'],
  ],
  [
    'an order over foreign sources',
    { events: [placed], order: 'report' },
    { sources: ['a', 'b'] },
    ['a', 'b'],
    'orderAcrossSources',
  ],
  ["AWS's events on the outbox's bus", { events: [uploaded] }, {}, ['aws.s3'], 'sourceOnOtherBus'],
  [
    'plain events and `filter`',
    { events: [shipped] },
    { filter: { data: { id: ['1'] } } },
    ['carrier'],
    'missesPlainEvents',
  ],
  ['plain events and `fifo`', { events: [shipped] }, { fifo: true }, ['carrier'], 'missesPlainEvents'],
  [
    'plain events and an order',
    { events: [shipped], order: 'fromHere' },
    {},
    ['carrier'],
    'missesPlainEvents',
  ],
])('the sources and warnings of a consumer with %s', (_, options, props, sources, warning = undefined) => {
  expectSources(addConsumer(options, props), sources, warning)
})

it.each([
  ['default', uploaded, undefined],
  ['aws.partner/example.com/1', placed, 'aws.partner/example.com/1'],
])('a consumer needs only its stack and the bus %s', (busName, event, source) => {
  const { stack } = setUpDefinedConsumer(define({ events: [event] }), (scope) => ({
    eventBus: EventBus.fromEventBusName(scope, 'Foreign', busName),
    source,
  }))
  expectSources(stack, [source ?? 'aws.s3'])
})

it('a foreign source is not guarded', () => {
  const template = Template.fromStack(addConsumer({ events: [shipped] }))
  expect(JSON.stringify(template.findResources('AWS::Events::EventBusPolicy'))).not.toContain('carrier')
})

it.each([
  ['at least one source', { events: [placed] }, { sources: [] }],
  ['`sources` to be an array', { events: [placed] }, { sources: 'shop' }],
  ['`sources[1]` to have 1 to 256', { events: [placed] }, { sources: ['shop', ''] }],
  ['to include `billing`', { events: [billed] }, { sources: ['shop'] }],
  ['the events of one service', { events: [placed, shipped], order: 'report' }, {}],
  ['one consumer for each service', { events: [placed, shipped] }, { fifo: true }],
])('an error says: %s', (text, options, props) => {
  expect(() => addConsumer(options, props)).toThrow(text)
})

it('with only a bus, `source` is needed if an event names none, and must not contradict the events', () => {
  expect(() => setUpDefinedConsumer(define({ events: [placed, billed] }), { source: undefined })).toThrow(
    '`eventBus` and `source`',
  )
  expect(() => setUpDefinedConsumer(define({ events: [billed] }))).toThrow('(`billing`), got `orders`')
})
