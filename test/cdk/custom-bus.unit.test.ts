import { Duration } from 'aws-cdk-lib'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Key } from 'aws-cdk-lib/aws-kms'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { messageOf, resource, setUpOutboxStack, variables, warningsOf } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

describe('a migration', () => {
  function setUpStep(props: TransactionalOutboxProps) {
    const { stack, outbox, template } = setUpOutboxStack(props)
    for (const [name, fifo] of [
      ['Plain', false],
      ['Ordered', true],
    ] as const)
      outbox.addConsumer(defineConsumer(name, { events: [orderPaid], effects: 'repeatable' }), {
        handler: handlerFunction(stack, name),
        fifo,
      })
    const synthesised = template()
    const resources: Record<string, unknown> = synthesised.toJSON()['Resources']
    return { outbox, template: synthesised, resources }
  }
  const classic = setUpStep({})
  const listen = setUpStep({ customEventBus: true, migration: 'listen' })
  const publish = setUpStep({ customEventBus: true, migration: 'publish' })
  const custom = setUpStep({ customEventBus: true })

  it.each([
    ['classic', classic, 'OutboxEventBus', 'false', '390000'],
    ['listen', listen, 'OutboxEventBus', 'false', '250000'],
    ['publish', publish, 'OutboxCustomEventBus', 'true', '250000'],
    ['custom', custom, 'OutboxCustomEventBus', 'true', '250000'],
  ])(
    'the step "%s" sets the right bus, ordering and size limit',
    (_, { outbox, template }, bus, strict, bytes) => {
      for (const fn of ['OutboxRelay', 'OutboxSweeper'])
        expect(variables(template, fn)).toMatchObject({
          OUTBOX_EVENT_BUS_ARN: expect.stringContaining(bus),
          OUTBOX_STRICT_ORDER: strict,
        })
      expect(outbox.writerEnvironment['OUTBOX_MAX_EVENT_BYTES']).toBe(bytes)
    },
  )

  it('removes nothing in the first step, and adds nothing in the last', () => {
    expect(Object.keys(classic.resources).filter((id) => !(id in listen.resources))).toEqual([])
    expect(Object.keys(custom.resources).filter((id) => !(id in publish.resources))).toEqual([])
  })

  it('changes only the two functions and bisecting at the switch, so that the order of updates cannot matter', () => {
    const changed = Object.keys({ ...listen.resources, ...publish.resources }).filter(
      (id) => JSON.stringify(listen.resources[id]) !== JSON.stringify(publish.resources[id]),
    )
    expect(changed.map((id) => id.slice(0, -8))).toEqual([
      'OutboxRelay',
      'OutboxRelayMapping',
      'OutboxSweeper',
    ])
    const [before, after] = [listen, publish].map(({ resources }) =>
      JSON.stringify(resources[changed[1] ?? '']),
    )
    expect(after).toBe(
      before?.replace('"BisectBatchOnFunctionError":true', '"BisectBatchOnFunctionError":false'),
    )
  })

  it.each(['AWS::SQS::Queue', 'AWS::Events::Rule', 'AWS::EventsV2::Subscriber'])(
    'changes no %s between the steps',
    (type) => {
      const resources = [classic, custom].flatMap(({ template }) =>
        Object.entries(template.findResources(type)),
      )
      expect(resources).not.toEqual([])
      for (const [id, found] of resources) expect(listen.resources[id]).toEqual(found)
    },
  )

  it('watches both undelivered queues and both kinds of heartbeat', () => {
    const alarm = (id: string): string =>
      JSON.stringify(resource(listen.template, 'AWS::CloudWatch::Alarm', id))
    expect(alarm('OutboxOrderedAlarmsConsumerUndelivered')).toMatch(/UndeliveredQueue.*UndeliveredFifoQueue/)
    expect(alarm('OutboxMonitoringNoHeartbeat')).toMatch(/"MatchedEvents".*"HeartbeatsAccepted"/)
  })

  it('removes everything of the classic bus in the last step', () => {
    expect(JSON.stringify(custom.resources)).not.toMatch(/AWS::Events::|DescribeEventBus/)
    expect(() => custom.outbox.eventBus).toThrow('Use `customEventBus`')
  })
})

const eventBusArn = `arn:aws:events:eu-west-1:111122223333:event-busv2/shop/${'a'.repeat(25)}`

it('uses an existing bus with its key, and leaves its policy alone', () => {
  const { outbox, template } = setUpOutboxStack((stack) => ({
    customEventBus: { eventBusArn, encryptionKey: new Key(stack, 'BusKey') },
  }))
  expect(() => outbox.guardEventBus()).toThrow("would replace its owner's")
  const synthesised = template()
  expect(JSON.stringify(synthesised)).not.toContain('AWS::EventsV2::')
  expect(variables(synthesised, 'OutboxRelay')['OUTBOX_EVENT_BUS_ARN']).toBe(eventBusArn)
  expect(JSON.stringify(resource(synthesised, 'AWS::IAM::Policy', 'OutboxRelayRole'))).toMatch(
    /kms:Decrypt[^}]*BusKey/,
  )
})

describe('two outboxes on one bus', () => {
  function withSecond(source: string) {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders', customEventBus: true })
    new TransactionalOutbox(stack, 'Second', {
      source,
      customEventBus: outbox.customEventBus,
    }).guardEventBus()
    outbox.guardEventBus()
    return template()
  }

  it('share one policy, which guards each source once against direct and forwarded events', () => {
    const policy = JSON.stringify(resource(withSecond('payments'), 'AWS::EventsV2::ResourcePolicy', ''))
    expect(policy.match(/\w*source":\["\w+/gi)).toEqual([
      'source":["orders',
      'AwsSource":["orders',
      'source":["payments',
      'AwsSource":["payments',
    ])
  })

  it('need different sources', () => {
    expect(() => withSecond('orders')).toThrow('Give each its own `source`')
  })
})

it('functions in a VPC call the v2 bus without the account in the host name', () => {
  const synthesised = setUpOutboxStack((stack) => ({
    customEventBus: true,
    vpc: new Vpc(stack, 'Vpc'),
  })).template()
  for (const fn of ['OutboxRelay', 'OutboxSweeper'])
    expect(variables(synthesised, fn)['AWS_ACCOUNT_ID_ENDPOINT_MODE']).toBe('disabled')
})

const env = { account: '111122223333', region: 'eu-west-1' }

it.each<[string, object, string]>([
  ['`migration` without a v2 bus', { migration: 'listen' }, '`customEventBus` together with `migration`'],
  ['an unknown step in `migration`', { customEventBus: true, migration: 'both' }, "be 'listen' or 'publish'"],
  [
    '`eventArchive` with a v2 bus',
    { customEventBus: true, eventArchive: {} },
    'only a classic bus has archives',
  ],
  [
    'a `maxEventBytes` above 250,000',
    { customEventBus: true, maxEventBytes: 250_001 },
    'from 1024 to 250000',
  ],
  [
    'a retention that is not whole days',
    { customEventBus: { retention: Duration.hours(36) } },
    '1 to 365 whole days',
  ],
  [
    'a retention above 365 days',
    { customEventBus: { retention: Duration.days(366) } },
    '1 to 365 whole days',
  ],
  ['a number as the retention', { customEventBus: { retention: 7 } }, 'a Duration'],
  [
    'a retention for an existing bus',
    { customEventBus: { eventBusArn, retention: Duration.days(2) } },
    'got both',
  ],
  ['a bare ARN', { customEventBus: eventBusArn }, 'or `{ eventBusArn }`'],
  ['`arn` instead of `eventBusArn`', { customEventBus: { arn: eventBusArn } }, 'or `{ eventBusArn }`'],
  ['an undefined `eventBusArn`', { customEventBus: { eventBusArn: undefined } }, 'or `{ eventBusArn }`'],
  ['a name as `eventBusArn`', { customEventBus: { eventBusArn: 'shop' } }, 'event-busv2/NAME/ID'],
  [
    'a bus in another Region',
    { customEventBus: { eventBusArn: eventBusArn.replace('eu-west', 'us-east') } },
    'got one in us-east-1',
  ],
])('rejects %s', (_, props, message) => {
  expect(messageOf(() => setUpOutboxStack(props, { env }))).toContain(message)
})

it('rejects a classic bus as a v2 bus, the reverse, and both without `migration`', () => {
  expect(() => setUpOutboxStack((stack) => ({ customEventBus: new EventBus(stack, 'Bus') }))).toThrow(
    'Pass it as `eventBus`',
  )
  expect(() =>
    setUpOutboxStack((stack) => ({ eventBus: EventBus.fromEventBusArn(stack, 'Bus', eventBusArn) })),
  ).toThrow('Pass it as `customEventBus')
  expect(() =>
    setUpOutboxStack((stack) => ({ customEventBus: true, eventBus: new EventBus(stack, 'Bus') })),
  ).toThrow("start with `migration: 'listen'`")
})

it('warns about a v2 bus of another account', () => {
  const { stack } = setUpOutboxStack(
    { customEventBus: { eventBusArn } },
    { env: { ...env, account: '444455556666' } },
  )
  expect(warningsOf(stack)).toEqual([expect.stringContaining('foreignBus')])
})

it('does not judge in which Regions AWS offers a v2 bus', () => {
  const { stack } = setUpOutboxStack({ customEventBus: true }, { env: { ...env, region: 'eu-west-2' } })
  expect(warningsOf(stack)).toEqual([])
})

it('keeps the guard on a shared classic bus during a migration, and warns about what does not move', () => {
  const { stack, outbox, template } = setUpOutboxStack((scope) => ({
    eventBus: EventBus.fromEventBusName(scope, 'Shared', 'company'),
    customEventBus: { eventBusArn },
    migration: 'publish',
    eventArchive: {},
  }))
  outbox.guardEventBus()
  template().resourceCountIs('AWS::Events::EventBusPolicy', 1)
  for (const id of ['unguardedCustomBus', 'eventArchiveStopped'])
    expect(JSON.stringify(warningsOf(stack))).toContain(id)
})

it.each([[[]], [{ retention: null }], [{ eventBusArn, kmsKey: {} }], [{ eventBusArn: `${eventBusArn}\n` }]])(
  'rejects the bus %j',
  (bus) => {
    expect(() => setUpOutboxStack(() => ({ customEventBus: bus as never }))).toThrow(
      /Expected `customEventBus/,
    )
  },
)
