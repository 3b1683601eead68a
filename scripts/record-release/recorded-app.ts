import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { RateLimit, TransactionalOutbox } from 'serverless-outbox/cdk'
import { z } from 'zod'

const ORDER = { version: 1, aggregateType: 'Order', schema: z.object({}) }
const [paid, cancelled] = [defineEvent('OrderPaid', ORDER), defineEvent('OrderCancelled', ORDER)]

const standard = defineConsumer('Standard', { events: [paid], effects: 'repeatable' })
const inbox = defineConsumer('Inbox', { events: [paid, cancelled], effects: 'transaction' })
const fifo = defineConsumer('Fifo', { allEventsOf: 'Order', effects: 'outside' })
const hold = defineConsumer('Hold', { allEventsOf: 'Order', effects: 'transaction', order: 'fromFirst' })

/**
 * The app whose resources are recorded with each release. It stands for what users have deployed, so change it only as
 * an upgrade step in the changelog tells them to. Put the features of later releases into new stacks.
 */
export function recordedApp(): App {
  // The CDK's template validation takes seconds to load.
  process.env['CDK_VALIDATION'] = 'false'
  const app = new App({ analyticsReporting: false })
  addShop(new Stack(app, 'Shop'))
  // The name is long, so that the names which are made from it get shortened.
  addProduction(new Stack(app, 'Production-OrderService-Europe'), new Stack(app, 'Team'))
  const customBus = new Stack(app, 'CustomBus')
  addConsumers(
    customBus,
    new TransactionalOutbox(customBus, 'Outbox', { source: 'orders', customEventBus: true, monitoring: {} }),
  )
  return app
}

function addShop(stack: Stack): void {
  new TransactionalOutbox(stack, 'Plain')
  new TransactionalOutbox(stack, 'WithoutSortKey', { keys: { partitionKey: 'id' }, monitoring: false })
  const outbox = new TransactionalOutbox(stack, 'Orders', {
    source: 'orders',
    archive: true,
    eventArchive: { retention: Duration.days(30) },
    monitoring: { dashboard: true },
  })
  addConsumers(stack, outbox)
}

/** It has a rate limit, and consumers in a second stack. */
function addProduction(stack: Stack, team: Stack): void {
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'orders',
    verify: true,
    archive: true,
    monitoring: {},
  })
  addConsumers(team, outbox)
  outbox.addConsumer(defineConsumer('Mail', { events: [paid], effects: 'outside' }), {
    handler: handler(stack, 'MailHandler'),
    rateLimit: new RateLimit(stack, 'Provider', { events: 2, per: Duration.seconds(1) }),
  })
}

function addConsumers(stack: Stack, outbox: TransactionalOutbox): void {
  outbox.addConsumer(standard, { handler: handler(stack, 'StandardHandler') })
  outbox.addConsumer(inbox, { handler: handler(stack, 'InboxHandler') })
  outbox.addConsumer(fifo, { handler: handler(stack, 'FifoHandler'), fifo: true })
  outbox.addConsumer(hold, { handler: handler(stack, 'HoldHandler') })
}

function handler(stack: Stack, id: string): LambdaFunction {
  return new LambdaFunction(stack, id, {
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = async () => {}'),
  })
}
