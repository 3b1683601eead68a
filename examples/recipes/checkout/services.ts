import type { Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { fromShop, fromStock, reservations } from './consumers.js'

export function addCompanyBus(stack: Stack): void {
  new EventBus(stack, 'Bus', { eventBusName: 'company' })
}

export function addStockService(stack: Stack, handler: IFunction, topic: ITopic): void {
  const eventBus = EventBus.fromEventBusName(stack, 'Bus', 'company')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'stock',
    eventBus,
    compact: true,
    monitoring: { topic, alarms: 'recommended' },
  })
  outbox.guardEventBus()

  new OutboxConsumer(stack, 'Reservations', reservations, {
    eventBus,
    source: 'shop',
    handler,
    inbox: { table: outbox.table },
    compact: true,
    monitoring: { topic, alarms: 'recommended' },
  })
  outbox.grantReadWrite(handler)
}

/** The managers run from-shop.ts and from-stock.ts. */
export function addShopService(
  stack: Stack,
  managers: { readonly fromShop: IFunction; readonly fromStock: IFunction },
  topic: ITopic,
): TransactionalOutbox {
  const eventBus = EventBus.fromEventBusName(stack, 'Bus', 'company')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'shop',
    eventBus,
    compact: true,
    monitoring: { topic, alarms: 'recommended' },
  })
  outbox.guardEventBus()

  const inbox = { table: outbox.table }
  outbox.addConsumer(fromShop, { handler: managers.fromShop, inbox })
  new OutboxConsumer(stack, 'FromStock', fromStock, {
    eventBus,
    source: 'stock',
    handler: managers.fromStock,
    inbox,
    compact: true,
    monitoring: { topic, alarms: 'recommended' },
  })
  for (const manager of Object.values(managers)) outbox.grantReadWrite(manager)
  return outbox
}
