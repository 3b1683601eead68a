// The props that both forms of a consumer share are tested in depth with a definition. This shows that the older form
// passes each of them on, and has its defaults.
import { Duration } from 'aws-cdk-lib'
import { Table } from 'aws-cdk-lib/aws-dynamodb'
import { Key } from 'aws-cdk-lib/aws-kms'
import { describe, expect, it } from 'vitest'
import { setUpOlderConsumerStack } from '../../support/cdk/consumer-stack.js'
import { resource, variables } from '../../support/cdk/outbox-stack.js'

const DAY = 24 * 60 * 60

function deployed(...args: Parameters<typeof setUpOlderConsumerStack>) {
  const setup = setUpOlderConsumerStack(...args)
  const template = setup.template()
  const properties = (type: string, id: string) => resource(template, type, `OutboxShipping${id}`).Properties
  return {
    consumer: setup.consumer,
    template,
    queue: properties('AWS::SQS::Queue', 'Queue'),
    deadLetterQueue: properties('AWS::SQS::Queue', 'DeadLetterQueue'),
    mapping: properties('AWS::Lambda::EventSourceMapping', 'Mapping'),
    pattern: properties('AWS::Events::Rule', 'Rule')['EventPattern'],
    environment: variables(template, 'Handler'),
  }
}

describe('by default, a consumer in the older form', () => {
  const { consumer, template, queue, deadLetterQueue, mapping, pattern } = deployed()

  it('has standard queues that SQS encrypts, and that keep messages for 14 days', () => {
    for (const each of [queue, deadLetterQueue]) {
      expect(each).toMatchObject({ MessageRetentionPeriod: 14 * DAY, SqsManagedSseEnabled: true })
      expect(each).not.toHaveProperty('FifoQueue')
    }
  })

  it('gets batches of 10, without a batching window or a concurrency limit', () => {
    expect(mapping).toMatchObject({ BatchSize: 10 })
    expect(mapping).not.toHaveProperty('MaximumBatchingWindowInSeconds')
    expect(mapping).not.toHaveProperty('ScalingConfig')
  })

  it("gets the events of the outbox's source, without replays", () => {
    expect(pattern).toMatchObject({ source: ['orders'], 'replay-name': [{ exists: false }] })
  })

  it('has no keeper and no bucket', () => {
    expect(consumer.node.tryFindChild('Keeper')).toBeUndefined()
    template.resourceCountIs('AWS::S3::Bucket', 0)
  })

  it('may have a backlog for a day', () => {
    expect(consumer.pace.backlogAlarmAfter.toHours()).toBe(24)
  })
})

describe('a consumer in the older form', () => {
  const { queue, mapping, pattern, environment } = deployed((stack) => ({
    allEventsOf: 'Order',
    sources: ['orders', 'returns'],
    filter: { data: { currency: ['EUR'] } },
    replays: true,
    retention: Duration.days(2),
    encryptionKey: new Key(stack, 'Key'),
    batchSize: 100,
    maxBatchingWindow: Duration.seconds(5),
    maxConcurrency: 3,
    inbox: {
      table: Table.fromTableName(stack, 'Orders', 'orders'),
      tableHas: { timeToLive: true },
      keys: { partitionKey: 'id' },
      ttlAttribute: 'until',
      ttl: Duration.days(60),
    },
  }))

  it('uses `allEventsOf`, `sources`, `filter` and `replays`', () => {
    expect(pattern).toEqual({
      source: ['orders', 'returns'],
      detail: { metadata: { aggregateType: ['Order'] }, data: { currency: ['EUR'] } },
    })
  })

  it('uses `retention` and `encryptionKey`', () => {
    expect(queue).toMatchObject({
      MessageRetentionPeriod: 2 * DAY,
      KmsMasterKeyId: { 'Fn::GetAtt': [expect.stringMatching(/^Key/), 'Arn'] },
    })
  })

  it('uses `batchSize`, `maxBatchingWindow` and `maxConcurrency`', () => {
    expect(mapping).toMatchObject({
      BatchSize: 100,
      MaximumBatchingWindowInSeconds: 5,
      ScalingConfig: { MaximumConcurrency: 3 },
    })
  })

  it('uses the table, names and time of `inbox`', () => {
    expect(environment).toMatchObject({
      OUTBOX_INBOX_TABLE_NAME: 'orders',
      OUTBOX_INBOX_PARTITION_KEY: 'id',
      OUTBOX_INBOX_TTL_ATTRIBUTE: 'until',
      OUTBOX_INBOX_TTL_SECONDS: String(60 * DAY),
    })
  })

  it('uses `allEvents` and `fifo`', () => {
    const fifo = deployed({ allEvents: true, replays: true, fifo: true })
    expect(fifo.pattern).toEqual({
      source: ['orders'],
      'detail-type': [{ 'anything-but': ['Outbox Heartbeat'] }],
    })
    expect(fifo.queue).toMatchObject({ FifoQueue: true })
  })

  it('retries for a day with `retry: true`, and keeps a visibility timeout of six handler timeouts', () => {
    const retrying = deployed({ retry: true })
    expect(retrying.environment).toMatchObject({
      OUTBOX_RETRY_GIVE_UP_SECONDS: String(DAY),
      OUTBOX_RETRY_BASE_SECONDS: '10',
      OUTBOX_RETRY_CAP_SECONDS: '900',
    })
    expect(retrying.queue).toMatchObject({ VisibilityTimeout: 18, RedrivePolicy: { maxReceiveCount: 1000 } })
    expect(retrying.consumer.node.tryFindChild('Keeper')).toBeDefined()
  })

  it('waits for longer than it retries, with `hold: {}` and `retry: true`', () => {
    const holding = deployed({ allEventsOf: 'Order', inbox: true, hold: {}, retry: true })
    expect(holding.environment['OUTBOX_HOLD_DEADLINE_SECONDS']).toBe(String(DAY + (15 + 91) * 60))
  })

  it('uses the times of `retry`', () => {
    const retry = {
      giveUpAfter: Duration.hours(6),
      backoffBase: Duration.seconds(20),
      backoffCap: Duration.minutes(10),
      keepDeadLettersFor: Duration.days(5),
    }
    const retrying = deployed({ retry })
    expect(retrying.environment).toMatchObject({
      OUTBOX_RETRY_GIVE_UP_SECONDS: '21600',
      OUTBOX_RETRY_BASE_SECONDS: '20',
      OUTBOX_RETRY_CAP_SECONDS: '600',
    })
    expect(retrying.deadLetterQueue).toMatchObject({ MessageRetentionPeriod: 5 * DAY })
  })
})
