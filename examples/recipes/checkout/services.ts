import { type App, Duration, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import type { CfnFunction } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { ExtraAlarms } from '../extra-alarms/extra-alarms.js'
import { recipeFunction } from '../recipe-function.js'
import { manager, reservations } from './consumers.js'

const BUS_NAME = 'checkout'

/** In five minutes. One looping order causes more events than this, and trying the app by hand causes fewer. */
const TOO_MANY_EVENTS = 50

/** Buttons for the local console. AWS ignores them. */
export const BUTTONS = [
  { name: 'Order and pay', payload: { orderId: '{uuid}', sku: 'teapot', pays: true } },
  { name: 'Order what is out of stock', payload: { orderId: '{uuid}', sku: 'vase', pays: true } },
  { name: 'Order and never pay', payload: { orderId: '{uuid}', sku: 'teapot', pays: false } },
]

/** Adds a stack for the bus and one for each service. Returns the shop's outbox. */
export function addCheckoutStacks(app: App): TransactionalOutbox {
  const bus = new Stack(app, 'CheckoutBus')
  const stock = new Stack(app, 'CheckoutStock')
  const shop = new Stack(app, 'CheckoutShop')
  // Both services change the bus's policy, so they must not deploy at the same time.
  stock.addStackDependency(bus)
  shop.addStackDependency(stock)

  new EventBus(bus, 'Bus', { eventBusName: BUS_NAME })
  // The shop deploys last, and imports IAM policies from the stock's stack. Define the shop first, so that
  // those policies keep their IDs when the stock service's grants change.
  const outbox = addShopService(shop)
  addStockService(stock)
  return outbox
}

function addOutbox(stack: Stack, source: string): { outbox: TransactionalOutbox; topic: Topic } {
  // Subscribe to this topic after the first deployment.
  const topic = new Topic(stack, 'AlarmTopic', { enforceSSL: true })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source,
    eventBus: EventBus.fromEventBusName(stack, 'Bus', BUS_NAME),
    monitoring: { topic },
    retention: Duration.days(14),
    archive: true,
    keepArchiveFor: Duration.days(365),
  })
  outbox.guardEventBus()
  outbox.grantOnCall(new Role(stack, 'OnCall', { assumedBy: new AccountRootPrincipal() }))
  return { outbox, topic }
}

function addStockService(stack: Stack): void {
  const { outbox, topic } = addOutbox(stack, 'stock')
  const handler = recipeFunction(stack, 'Reservations', 'checkout/stock.ts')
  const consumer = outbox.addConsumer(reservations, { handler, inbox: { table: outbox.table } })
  outbox.grantReadWrite(handler)
  new ExtraAlarms(stack, 'ExtraAlarms', { consumer, topic, tooManyEvents: TOO_MANY_EVENTS })
}

function addShopService(stack: Stack): TransactionalOutbox {
  const { outbox, topic } = addOutbox(stack, 'shop')
  const handler = recipeFunction(stack, 'Manager', 'checkout/manager.ts')
  const consumer = outbox.addConsumer(manager, { handler, inbox: { table: outbox.table } })
  outbox.grantReadWrite(handler)
  new ExtraAlarms(stack, 'ExtraAlarms', { consumer, topic, tooManyEvents: TOO_MANY_EVENTS })

  const placeOrder = recipeFunction(stack, 'PlaceOrder', 'checkout/place-order.ts')
  outbox.grantReadWrite(placeOrder)
  const resource = placeOrder.node.defaultChild as CfnFunction
  resource.addMetadata('outbox:requests', BUTTONS)
  return outbox
}
