import { App, CfnParameter, Duration, Stack } from 'aws-cdk-lib'
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { isOutboxError } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { MIN_OUTAGE_SECONDS, RETRY_BUDGET_SECONDS, SETTLE_RESERVE_SECONDS } from '../../lib/cdk/relay.js'
import {
  ARCHIVE_BUDGET_SECONDS,
  BACKLOG_BUDGET_SECONDS,
  SWEEP_RESERVE_SECONDS,
} from '../../lib/cdk/sweeper.js'
import { RETRY_BUDGET, SETTLE_RESERVE } from '../../lib/relay/relay.js'
import { sweepTimes } from '../../lib/sweeper/sweeper.js'
import { messageOf, setUpOutboxStack } from '../support/cdk/outbox-stack.js'

const REFUSED: readonly (readonly [TransactionalOutboxProps, string])[] = [
  [
    { relay: { timeout: Duration.seconds(28) } },
    'Expected `relay.timeout` to be 29 to 1800 seconds (the relay needs 20 s for retries and 8 s to save the results), got `28` seconds',
  ],
  [
    { relay: { timeout: Duration.minutes(31) } },
    'Expected `relay.timeout` to be 29 to 1800 seconds (the relay needs 20 s for retries and 8 s to save the results), got `1860` seconds',
  ],
  [
    { relay: { maxRecordAge: Duration.seconds(59) } },
    'Expected `relay.maxRecordAge` to be 60 to 82800 seconds, got `59` seconds',
  ],
  [
    { relay: { maxRecordAge: Duration.hours(24) } },
    'Expected `relay.maxRecordAge` to be 60 to 82800 seconds, got `86400` seconds',
  ],
  [
    { relay: { retryAttempts: 359 } },
    'Expected `relay.retryAttempts` to be a whole number from 360 to 10000 (`relay.maxRecordAge` / 10 s or more, so that retries do not run out during an outage), got `359` (number)',
  ],
  [
    { relay: { batchSize: 0 } },
    'Expected `relay.batchSize` to be a whole number from 1 to 10000, got `0` (number)',
  ],
  [
    { relay: { batchSize: 1.5 } },
    'Expected `relay.batchSize` to be a whole number from 1 to 10000, got `1.5` (number)',
  ],
  [
    { relay: { maxBatchingWindow: Duration.seconds(301) } },
    'Expected `relay.maxBatchingWindow` to be 0 to 300 seconds (less than `relay.maxRecordAge`, or records expire while the batch is collected), got `301` seconds',
  ],
  [
    { relay: { maxBatchingWindow: Duration.minutes(1), maxRecordAge: Duration.minutes(1) } },
    'Expected `relay.maxBatchingWindow` to be 0 to 59 seconds (less than `relay.maxRecordAge`, or records expire while the batch is collected), got `60` seconds',
  ],
  [
    { relay: { parallelizationFactor: 11 } },
    'Expected `relay.parallelizationFactor` to be a whole number from 1 to 10, got `11` (number)',
  ],
  [
    { strictOrder: true, relay: { parallelizationFactor: 2 } },
    'Expected `relay.parallelizationFactor` to be 1 together with `strictOrder`: above 1, Lambda only keeps order per item, got `2` (number)',
  ],
  [
    { vpcSubnets: { availabilityZones: ['eu-west-1a'] } },
    'Expected `vpcSubnets` together with `vpc`, got no `vpc`. Pass the VPC that they belong to.',
  ],
  [
    { relay: { memorySize: 64 } },
    'Expected `relay.memorySize` to be a whole number from 128 to 10240, got `64` (number)',
  ],
  [
    { retention: Duration.hours(24) },
    'Expected `retention` to be at least 90000 seconds (a day plus `relay.maxRecordAge`: an event must outlive its stream record), got `86400` seconds',
  ],
  [
    { maxEventBytes: 1_000_000 },
    'Expected `maxEventBytes` to be a whole number from 1024 to 999999, got `1000000` (number)',
  ],
  [
    { source: 'aws.orders' },
    'Expected `source` to not begin with `aws.`, which EventBridge reserves for AWS, got `aws.orders` (string)',
  ],
  [
    { source: 'AWS.orders' },
    'Expected `source` to not begin with `aws.`, which EventBridge reserves for AWS, got `AWS.orders` (string)',
  ],
  [{ source: '' }, 'Expected `source` to have 1 to 256 characters, got `` (string)'],
  [
    { keys: { partitionKey: '' } },
    'Expected `keys.partitionKey` to have 1 to 255 characters, got `` (string)',
  ],
  [
    { keys: { partitionKey: 'id', sortKey: 'id' } },
    'Expected `keys.sortKey` to differ from `keys.partitionKey`, got `id` (string)',
  ],
  [
    { keys: { partitionKey: 'obShard' } },
    "Expected `keys.partitionKey` to differ from the outbox's own attributes, got `obShard` (string)",
  ],
  [
    { relay: { timeout: Duration.millis(30_500) } },
    'Expected `relay.timeout` to be 29 to 1800 seconds, without a fraction (the relay needs 20 s for retries and 8 s to save the results), got `30.5` seconds',
  ],
  [
    { sweeper: { interval: Duration.seconds(30) } },
    'Expected `sweeper.interval` to be 60 to 3600 seconds, got `30` seconds',
  ],
  [
    { sweeper: { interval: Duration.minutes(61) } },
    'Expected `sweeper.interval` to be 60 to 3600 seconds, got `3660` seconds',
  ],
  [
    { sweeper: { interval: Duration.seconds(90) } },
    'Expected `sweeper.interval` to be whole minutes, as EventBridge Scheduler requires, got `90 s` (string)',
  ],
  [
    { sweeper: { timeout: Duration.seconds(43) } },
    'Expected `sweeper.timeout` to be 44 to 59 seconds (less than `sweeper.interval`; a sweep needs 6 s to count rows, 10 s for the health check and a call, and 27 s to finish), got `43` seconds',
  ],
  [
    { sweeper: { timeout: Duration.minutes(1) } },
    'Expected `sweeper.timeout` to be 44 to 59 seconds (less than `sweeper.interval`; a sweep needs 6 s to count rows, 10 s for the health check and a call, and 27 s to finish), got `60` seconds',
  ],
  [
    { sweeper: { interval: Duration.minutes(40), timeout: Duration.minutes(31) } },
    'Expected `sweeper.timeout` to be 44 to 1800 seconds (less than `sweeper.interval`; a sweep needs 6 s to count rows, 10 s for the health check and a call, and 27 s to finish), got `1860` seconds',
  ],
  [
    { sweeper: { lease: Duration.seconds(109) } },
    'Expected `sweeper.lease` to be 110 to 3600 seconds (at least twice `sweeper.timeout`, so that a lease does not expire during a sweep), got `109` seconds',
  ],
  [
    { sweeper: { grace: Duration.seconds(4259) } },
    'Expected `sweeper.grace` to be 4260 to 172800 seconds (at least `relay.maxRecordAge` plus `relay.timeout` plus 10 minutes for clock skew, so that the relay is done with the event), got `4259` seconds',
  ],
  [
    { sweeper: { giveUpAfter: Duration.minutes(59) } },
    'Expected `sweeper.giveUpAfter` to be at least 3600 seconds, got `3540` seconds',
  ],
  [
    { sweeper: { maxPublishRate: 0 } },
    'Expected `sweeper.maxPublishRate` to be a whole number of at least 1 (events per second), got `0` (number)',
  ],
  [
    { sweeper: { maxPublishRate: 2.5 } },
    'Expected `sweeper.maxPublishRate` to be a whole number of at least 1 (events per second), got `2.5` (number)',
  ],
  [
    { sweeper: { memorySize: 10_241 } },
    'Expected `sweeper.memorySize` to be a whole number from 128 to 10240, got `10241` (number)',
  ],
  [
    { redrive: { memorySize: 127 } },
    'Expected `redrive.memorySize` to be a whole number from 128 to 10240, got `127` (number)',
  ],
  [
    { retry: { backoffBase: Duration.seconds(0) } },
    'Expected `retry.backoffBase` to be 1 to 900 seconds (at most `retry.backoffCap`), got `0` seconds',
  ],
  [
    { retry: { backoffBase: Duration.minutes(2), backoffCap: Duration.minutes(1) } },
    'Expected `retry.backoffBase` to be 1 to 60 seconds (at most `retry.backoffCap`), got `120` seconds',
  ],
  [
    { retry: { backoffCap: Duration.hours(25) } },
    'Expected `retry.backoffCap` to be 1 to 86400 seconds (at most `sweeper.giveUpAfter`, or an event would become a dead letter without a retry), got `90000` seconds',
  ],
  [{ ttlAttribute: 'pk' }, 'Expected `ttlAttribute` to differ from `keys.partitionKey`, got `pk` (string)'],
]

describe('a setting that would lose or delay events', () => {
  it.each(REFUSED)('%j is refused', (props, fault) => {
    expect(messageOf(() => setUpOutboxStack(props))).toBe(
      `TransactionalOutbox at 'Shop/Outbox' cannot be built:\n- ${fault}`,
    )
  })

  it('is an INVALID_CONFIGURATION, with all faults in one message', () => {
    let caught: unknown
    try {
      setUpOutboxStack({ source: '', maxEventBytes: 0, relay: { batchSize: -1 } })
    } catch (error) {
      caught = error
    }
    expect(isOutboxError(caught, 'INVALID_CONFIGURATION')).toBe(true)
    expect(String(caught).split('\n- ')).toHaveLength(4)
  })
})

it.each<[string, TransactionalOutboxProps]>([
  ['relay.timeout', { relay: { timeout: Duration.seconds(29) } }],
  ['relay.maxRecordAge, least', { relay: { maxRecordAge: Duration.seconds(60) } }],
  [
    'relay.maxRecordAge, most',
    { relay: { maxRecordAge: Duration.hours(23) }, retention: Duration.hours(47) },
  ],
  ['relay.retryAttempts', { relay: { retryAttempts: 360 } }],
  ['retention', { retention: Duration.hours(25) }],
  ['maxEventBytes, least', { maxEventBytes: 1024 }],
  ['maxEventBytes, most', { maxEventBytes: 999_999 }],
  ['source', { source: 'awsome.orders' }],
  ['sweeper.interval, most', { sweeper: { interval: Duration.hours(1) } }],
  ['sweeper.timeout, least', { sweeper: { timeout: Duration.seconds(44) } }],
  ['sweeper.timeout, most', { sweeper: { timeout: Duration.seconds(59) } }],
  ['sweeper.lease', { sweeper: { lease: Duration.seconds(110) } }],
  ['sweeper.lease at its longest', { sweeper: { lease: Duration.hours(1) } }],
  ['sweeper.grace', { sweeper: { grace: Duration.seconds(4260) } }],
  ['sweeper.grace at its longest', { sweeper: { grace: Duration.hours(48) } }],
  ['sweeper.giveUpAfter', { sweeper: { giveUpAfter: Duration.hours(1) } }],
  ['sweeper.maxPublishRate', { sweeper: { maxPublishRate: 1 } }],
  [
    'retry, all waits the same',
    { retry: { backoffBase: Duration.minutes(1), backoffCap: Duration.minutes(1) } },
  ],
])('the limit itself is allowed: %s', (_, props) => {
  expect(() => setUpOutboxStack(props).template()).not.toThrow()
})

it.each([
  [Array.from({ length: 21 }, (_, index) => `T${index}`), 'to name 20 types at most, got 21'],
  [['OrderPaid', 'OrderPaid'], 'to name each type once'],
  [['OrderPaid', 'Größe'], '`metricsByEventType[1]` to be 1 to 128 ASCII characters, got `Größe`'],
  [[' '], '`metricsByEventType[0]`'],
])('types of which metrics are told by type: %j', (metricsByEventType, message) => {
  expect(messageOf(() => setUpOutboxStack({ metricsByEventType }))).toContain(message)
})

it('the times that constructs check are those that the relay keeps', () => {
  expect(RETRY_BUDGET_SECONDS * 1000).toBe(RETRY_BUDGET)
  expect(SETTLE_RESERVE_SECONDS * 1000).toBe(SETTLE_RESERVE)
  expect(MIN_OUTAGE_SECONDS).toBeLessThanOrEqual(RETRY_BUDGET_SECONDS / 2)
})

it('the times that constructs check are those that the sweeper keeps', () => {
  const { backlogUntil, due } = sweepTimes(0, 55_000, false)
  expect(backlogUntil).toBe(BACKLOG_BUDGET_SECONDS * 1000)
  expect(due.claimUntil).toBe(55_000 - SWEEP_RESERVE_SECONDS * 1000)
  expect(due.claimUntil - sweepTimes(0, 55_000, true).due.claimUntil).toBe(ARCHIVE_BUDGET_SECONDS * 1000)
})

it('a duration that only the deployment knows is refused: the relations would go unchecked', () => {
  const run = () =>
    setUpOutboxStack((stack) => ({
      sweeper: {
        giveUpAfter: Duration.seconds(new CfnParameter(stack, 'Age', { type: 'Number' }).valueAsNumber),
      },
    }))
  expect(messageOf(run)).toContain(
    '- Expected `sweeper.giveUpAfter` to be known at synth, got a value that is only known at deployment',
  )
})

it('two outboxes on one table are refused: both would publish every event', () => {
  const { stack, outbox, template } = setUpOutboxStack()
  const { table } = outbox
  new TransactionalOutbox(stack, 'Second', { table })
  expect(messageOf(template)).toContain(
    "[Shop/Second] The outbox at 'Shop/Outbox' uses the same table, so every event would be published twice. Keep one, and call its grantWrite for all writers.",
  )
})

it('two outboxes of two stacks on one imported table are refused as well', () => {
  const app = new App()
  const outboxes = ['One', 'Other'].map((name) => {
    const stack = new Stack(app, name)
    const table = TableV2.fromTableAttributes(stack, 'Table', {
      tableArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders',
      tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
    })
    return new TransactionalOutbox(stack, 'Outbox', {
      table,
      tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
    })
  })
  expect(messageOf(() => app.synth())).toContain(`'${outboxes[0]?.node.path}' uses the same table`)
})

it.each<[string, (stack: Stack) => IKey]>([
  ['an alias', (stack) => Alias.fromAliasName(stack, 'Key', 'alias/orders')],
  [
    'the ARN of an alias',
    (stack) => Key.fromKeyArn(stack, 'Key', 'arn:aws:kms:eu-west-1:111122223333:alias/orders'),
  ],
])('%s is no key: it could not be granted', (_, key) => {
  const run = () =>
    setUpOutboxStack((stack) => ({ encryptionKey: key(stack) }), { env: { region: 'eu-west-1' } })
  expect(messageOf(run)).toContain('- Expected `encryptionKey` to be a key, got an alias')
})

const ORDERS = 'arn:aws:dynamodb:us-east-1:111122223333:table/orders'

it.each([
  [
    'a table of another Region',
    `${ORDERS}/stream/2026-01-01T00:00:00.000`,
    'Expected `table` to be in eu-west-1, the Region of the outbox, got one in us-east-1.',
  ],
  [
    'the stream of another table',
    'arn:aws:dynamodb:us-east-1:111122223333:table/carts/stream/2026-01-01T00:00:00.000',
    'Expected `tableStreamArn` to belong to the table `orders`, got `carts`',
  ],
])('%s is refused', (_, tableStreamArn, fault) => {
  const run = () =>
    setUpOutboxStack(
      (stack) => ({
        table: TableV2.fromTableAttributes(stack, 'Orders', { tableArn: ORDERS, tableStreamArn }),
        tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
      }),
      { env: { region: 'eu-west-1' } },
    )
  expect(messageOf(run)).toContain(fault)
})

it('a bus of another Region is refused: PutEvents does not reach it', () => {
  const { template } = setUpOutboxStack(
    (stack) => ({
      eventBus: EventBus.fromEventBusArn(
        stack,
        'Bus',
        'arn:aws:events:us-east-1:111122223333:event-bus/company',
      ),
    }),
    { env: { region: 'eu-west-1' } },
  )
  expect(messageOf(template)).toContain(
    '[Shop/Outbox] Expected `eventBus` to be in eu-west-1, the Region of the outbox, got one in us-east-1. Send to a bus in eu-west-1 with a rule that forwards to the other.',
  )
})

it('relay and sweeper may run for 30 minutes, with the default lease and grace', () => {
  const timeout = Duration.minutes(30)
  const { template } = setUpOutboxStack({
    relay: { timeout },
    sweeper: { timeout, interval: Duration.hours(1) },
  })
  template().resourcePropertiesCountIs('AWS::Lambda::Function', { Timeout: 1800 }, 2)
})
