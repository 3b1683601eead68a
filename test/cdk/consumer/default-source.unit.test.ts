import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'

const define = (type: string, source?: string) =>
  defineEvent(type, { version: 1, aggregateType: 'Order', schema: z.object({}), source })
const placed = define('OrderPlaced')

interface Service {
  readonly events?: ReturnType<typeof define>[]
  readonly consumers?: readonly string[]
  readonly sources?: string[]
  readonly bus?: TransactionalOutboxProps
}

/** By default, each service has one consumer of `placed`, on the same bus. */
function findingsOf(orders: Service, credit: Service): string[] {
  const app = new App()
  for (const [source, service] of Object.entries({ orders, credit })) {
    const stack = new Stack(app, source)
    const { events = [placed], consumers = [`${source}View`], sources } = service
    const bus = service.bus ?? { eventBus: EventBus.fromEventBusName(stack, 'Bus', 'company') }
    const outbox = new TransactionalOutbox(stack, 'Outbox', {
      ...bus,
      source,
      monitoring: false,
    })
    for (const name of consumers)
      outbox.addConsumer(defineConsumer(name, { events, effects: 'transaction' }), {
        handler: handlerFunction(stack, `${name}Function`),
        sources,
      })
  }
  return app
    .synth()
    .stacks.flatMap(({ messages }) => messages.map(({ level, entry }) => `${level} ${entry.data}`))
    .filter((text) => text.includes('defaultSource'))
}

const eventBusArn = 'arn:aws:events:us-east-1:111122223333:event-busv2/company/abcdefghijklmnopqrstuvwxy'

it.each<[string, Service]>([
  ['classic', {}],
  ['custom', { bus: { customEventBus: { eventBusArn } } }],
])('warns about a definition that gets two default sources on a %s bus', (_, service) => {
  expect(findingsOf(service, service)).toEqual([
    expect.stringMatching(
      /^warning .*`OrderPlaced`.*creditView .*`credit`.*ordersView .*`orders`.*`sources`/,
    ),
    expect.stringMatching(/^warning .*ordersView .*`orders`.*creditView .*`credit`/),
  ])
})

it('warns only the consumer that does not hear both services', () => {
  expect(findingsOf({ events: [placed, define('CreditReserved', 'credit')] }, {})).toEqual([
    expect.stringContaining('So creditView'),
  ])
})

const named = { events: [define('OrderPlaced', 'orders')] }

it.each<[string, Service, Service]>([
  ['the definition names its source', named, named],
  ['a consumer lists the publisher in `sources`', {}, { sources: ['orders'] }],
  ['a consumer lists its own service in `sources`', {}, { sources: ['credit'] }],
  ['the services have different buses', { bus: {} }, { bus: {} }],
  ['two definitions only have the same type', {}, { events: [define('OrderPlaced')] }],
  ['the services are copies', { consumers: ['Mail'] }, { consumers: ['Mail', 'Extra'] }],
])('says nothing if %s', (_, orders, credit) => {
  expect(findingsOf(orders, credit)).toEqual([])
})
