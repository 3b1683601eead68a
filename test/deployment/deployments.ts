import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { type IVpc, Vpc } from 'aws-cdk-lib/aws-ec2'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
import { OrdersStack } from '../../examples/orders/orders-stack.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { orderCancelled, orderPaid } from '../support/events.js'

/** Typical apps with one stack each. Every one of them must pass the checks in this folder. */
export const DEPLOYMENTS: Readonly<Record<string, () => Stack>> = {
  'the defaults': defaults,
  'everything on': everythingOn,
  'a customer managed key and own keepers': customerManagedKey,
  'a VPC': inVpc,
  'consumers of every kind': consumers,
  'a consumer with its own key': consumerWithKey,
  'a shared keeper with a key and a VPC': sharedKeeper,
  'a TableV2 of the app': tableV2OfTheApp,
  'a Table of the app': tableOfTheApp,
  'an imported table and bus': importedTableAndBus,
  'no sort key': noSortKey,
  'several outboxes': severalOutboxes,
  'a v2 bus': customBus,
  'a migration to an imported v2 bus': migration,
  'the example': example,
}

/** A consumer of `OrderPaid` that needs no inbox. */
const repeatable = (name: string) => defineConsumer(name, { events: [orderPaid], effects: 'repeatable' })

function defaults(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox')
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  return stack
}

function everythingOn(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'orders',
    archive: true,
    eventArchive: { retention: Duration.days(30) },
    metricsByEventType: ['OrderPaid', 'OrderCancelled'],
    relay: { parallelizationFactor: 2, maxBatchingWindow: Duration.seconds(1) },
    monitoring: { topic: new Topic(stack, 'Bell'), notifyWhenOk: true, dashboard: true },
  })
  addConsumers(stack, outbox)
  const operator = new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() })
  outbox.grantOperate(operator)
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  return stack
}

function customerManagedKey(): Stack {
  const stack = new Stack(new App(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'orders',
    archive: true,
    eventArchive: {},
    encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }),
    compact: false,
    monitoring: {},
  })
  addConsumers(stack, outbox)
  return stack
}

function importedVpc(stack: Stack): IVpc {
  return Vpc.fromVpcAttributes(stack, 'Vpc', {
    vpcId: 'vpc-0123456789abcdef0',
    availabilityZones: ['eu-west-1a', 'eu-west-1b'],
    privateSubnetIds: ['subnet-0123456789abcdef0', 'subnet-0123456789abcdef1'],
  })
}

function inVpc(): Stack {
  const stack = new Stack(new App(), 'Shop')
  new TransactionalOutbox(stack, 'Outbox', { vpc: importedVpc(stack), monitoring: {} }).addConsumer(
    repeatable('Mail'),
    {
      handler: handlerFunction(stack),
    },
  )
  return stack
}

function consumers(): Stack {
  const stack = new Stack(new App(), 'Shop')
  addConsumers(stack, new TransactionalOutbox(stack, 'Outbox', { source: 'orders', monitoring: {} }))
  return stack
}

function addConsumers(stack: Stack, outbox: TransactionalOutbox): void {
  outbox.addConsumer(repeatable('Plain'), { handler: handlerFunction(stack, 'PlainHandler') })
  outbox.addConsumer(
    defineConsumer('Remembering', { events: [orderPaid, orderCancelled], effects: 'transaction' }),
    {
      handler: handlerFunction(stack, 'RememberingHandler'),
      replays: true,
      maxConcurrency: 5,
      batchSize: 50,
      maxBatchingWindow: Duration.seconds(5),
    },
  )
  outbox.addConsumer(defineConsumer('Outside', { events: [orderPaid], effects: 'outside' }), {
    handler: handlerFunction(stack, 'OutsideHandler'),
  })
  outbox.addConsumer(defineConsumer('Fifo', { allEventsOf: 'Order', effects: 'transaction' }), {
    handler: handlerFunction(stack, 'FifoHandler'),
    fifo: true,
  })
  outbox.addConsumer(
    defineConsumer('Holding', { events: [orderPaid], effects: 'transaction', order: 'fromFirst' }),
    {
      handler: handlerFunction(stack, 'HoldingHandler'),
      hold: { deadline: Duration.minutes(5) },
    },
  )
  outbox.addConsumer(repeatable('Filtering'), {
    handler: handlerFunction(stack, 'FilteringHandler'),
    filter: {
      metadata: { aggregateVersion: [{ numeric: ['>', 1] }] },
      context: { tenant: ['acme'] },
      data: { total: { currency: [{ 'anything-but': ['EUR'] }] } },
    },
  })
}

function consumerWithKey(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const audit = defineConsumer('Audit', { allEvents: true, effects: 'repeatable' })
  new TransactionalOutbox(stack, 'Outbox', { source: 'orders', monitoring: {} }).addConsumer(audit, {
    handler: handlerFunction(stack),
    retry: { keepDeadLettersFor: Duration.days(90) },
    encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }),
  })
  return stack
}

function sharedKeeper(): Stack {
  const stack = new Stack(new App(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    vpc: importedVpc(stack),
    encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }),
    monitoring: {},
  })
  for (let place = 0; place < 2; place += 1)
    outbox.addConsumer(defineConsumer(`Audit${place}`, { allEvents: true, effects: 'repeatable' }), {
      handler: handlerFunction(stack, `Handler${place}`),
      retry: { keepDeadLettersFor: Duration.days(90) },
    })
  return stack
}

function tableV2OfTheApp(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const table = new TableV2(stack, 'Orders', {
    partitionKey: { name: 'PK', type: AttributeType.STRING },
    sortKey: { name: 'SK', type: AttributeType.STRING },
    timeToLiveAttribute: 'ttl',
    dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
    globalSecondaryIndexes: [OUTBOX_INDEX],
  })
  new TransactionalOutbox(stack, 'Outbox', {
    table,
    keys: { partitionKey: 'PK', sortKey: 'SK' },
    ttlAttribute: 'ttl',
  })
  return stack
}

function tableOfTheApp(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const table = new Table(stack, 'Orders', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
    stream: StreamViewType.NEW_IMAGE,
  })
  table.addGlobalSecondaryIndex(OUTBOX_INDEX)
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    table,
    eventBus: new EventBus(stack, 'Events'),
    monitoring: {},
    verify: true,
  })
  outbox.guardTable()
  outbox.guardEventBus()
  outbox.addConsumer(defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' }), {
    handler: handlerFunction(stack),
    inbox: { table },
  })
  return stack
}

function importedTableAndBus(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    table: Table.fromTableAttributes(stack, 'Orders', {
      tableName: 'orders',
      tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
    }),
    tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
    eventBus: EventBus.fromEventBusName(stack, 'Events', 'events'),
    monitoring: false,
  })
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  outbox.addConsumer(repeatable('Shipping'), { handler: handlerFunction(stack) })
  return stack
}

function noSortKey(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { keys: { partitionKey: 'id' } })
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  return stack
}

function severalOutboxes(): Stack {
  const stack = new Stack(new App(), 'Shop')
  for (const id of ['Orders', 'Payments', 'Returns'])
    new TransactionalOutbox(stack, id, { archive: true, monitoring: { dashboard: true } })
  return stack
}

function customBus(): Stack {
  const stack = new Stack(new App(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    customEventBus: { retention: Duration.days(7) },
    encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }),
    monitoring: { dashboard: true },
  })
  outbox.addConsumer(repeatable('Fifo'), { handler: handlerFunction(stack), fifo: true })
  outbox.addConsumer(defineConsumer('Late', { allEventsOf: 'Order', effects: 'repeatable' }), {
    handler: handlerFunction(stack, 'LateHandler'),
    startFrom: 'earliest',
  })
  return stack
}

function migration(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    customEventBus: {
      eventBusArn: `arn:aws:events:eu-west-1:111122223333:event-busv2/shop/${'a'.repeat(25)}`,
    },
    migration: 'publish',
    monitoring: { dashboard: true },
  })
  outbox.addConsumer(repeatable('Fifo'), { handler: handlerFunction(stack), fifo: true })
  return stack
}

function example(): Stack {
  // Bundling is off, because it takes seconds and these checks don't depend on it.
  return new OrdersStack(new App({ context: { 'aws:cdk:bundling-stacks': [] } }), 'Orders')
}
