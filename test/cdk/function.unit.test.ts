import { Aspects, CfnParameter, Duration } from 'aws-cdk-lib'
import { SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2'
import { CfnFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { CfnLogGroup, LogGroup, LogGroupClass } from 'aws-cdk-lib/aws-logs'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction, setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { audit, shipping } from '../support/cdk/defined-consumer.js'
import { override, setUpOutboxStack, synthErrorsOf, warningsOf } from '../support/cdk/outbox-stack.js'
import { expectOutboxWarning, outboxErrors } from './synth-errors.js'

const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }

it.each<[string, TransactionalOutboxProps, string]>([
  [
    '`vpcSubnets` without `vpc`',
    { vpcSubnets: { availabilityZones: ['eu-west-1a'] } },
    'Expected `vpcSubnets` together with `vpc`, got no `vpc`. Pass the VPC that they belong to.',
  ],
  [
    'a relay with less than 128 MiB',
    { relay: { memorySize: 64 } },
    'Expected `relay.memorySize` to be a whole number from 128 to 10240, got `64` (number)',
  ],
  [
    'a sweeper with more than 10,240 MiB',
    { sweeper: { memorySize: 10_241 } },
    'Expected `sweeper.memorySize` to be a whole number from 128 to 10240, got `10241` (number)',
  ],
  [
    'a redrive function with less than 128 MiB',
    { redrive: { memorySize: 127 } },
    'Expected `redrive.memorySize` to be a whole number from 128 to 10240, got `127` (number)',
  ],
])('rejects %s', (_, props, error) => {
  expect(outboxErrors(props)).toEqual([error])
})

it('warns that functions in isolated subnets need VPC endpoints', () => {
  const { stack } = setUpOutboxStack(
    (stack) => ({
      vpc: new Vpc(stack, 'Vpc', {
        subnetConfiguration: [{ name: 'inside', subnetType: SubnetType.PRIVATE_ISOLATED }],
      }),
    }),
    ENV,
  )
  expectOutboxWarning(stack, 'isolatedSubnets', /Nothing is delivered without VPC endpoints/)
})

it('the relay and the sweeper can have a 30-minute timeout with the default lease and grace', () => {
  const timeout = Duration.minutes(30)
  const { template } = setUpOutboxStack({
    relay: { timeout },
    sweeper: { timeout, interval: Duration.hours(1) },
  })
  template().resourcePropertiesCountIs('AWS::Lambda::Function', { Timeout: 1800 }, 2)
})

it.each([
  [3_000, []],
  [4_000, [expect.stringMatching(/about 4\d{3} bytes.*variablesSize/)]],
])(
  'a writer and a consumer with %i bytes of their own variables are measured with ours',
  (bytes, warnings) => {
    const environment = { OWN: 'x'.repeat(bytes) }
    const writing = setUpOutboxStack()
    writing.outbox.grantWrite(handlerFunction(writing.stack, 'Writer', { environment }))
    const consuming = setUpConsumerStack((stack) => ({
      handler: handlerFunction(stack, 'Handler', { environment }),
    }))
    expect(warningsOf(writing.stack)).toEqual(warnings)
    expect(warningsOf(consuming.stack)).toEqual(warnings)
  },
)

it('refuses each function whose metrics an aspect drops by raising the log level', () => {
  const { stack } = setUpConsumerStack()
  Aspects.of(stack).add({
    visit: (construct) => {
      if (construct instanceof CfnFunction)
        construct.addPropertyOverride('LoggingConfig', { LogFormat: 'JSON', ApplicationLogLevel: 'ERROR' })
    },
  })
  const paths = synthErrorsOf(stack).map(
    (text) => /'Shop\/(.+)' has .* level ERROR.*Set the level to INFO/.exec(text)?.[1],
  )
  expect(paths.toSorted()).toEqual([
    'Handler',
    'Outbox/DeadLetterKeeper/Keeper',
    'Outbox/Redrive',
    'Outbox/Relay',
    'Outbox/Sweeper',
  ])
})

it('warns about a log level that only the deployment knows, and not about JSON logs as such', () => {
  const { stack, outbox } = setUpOutboxStack()
  for (const fn of [outbox.relayFunction, outbox.sweeperFunction])
    override(fn, 'LoggingConfig.LogFormat', 'JSON')
  override(
    outbox.sweeperFunction,
    'LoggingConfig.ApplicationLogLevel',
    new CfnParameter(stack, 'Level').valueAsString,
  )
  expect(warningsOf(stack)).toEqual([expect.stringMatching(/Sweeper' has .* only the deployment knows/)])
})

it('refuses each function whose log group an aspect puts in the class Infrequent Access', () => {
  const { stack } = setUpConsumerStack((scope) => ({
    handler: handlerFunction(scope, 'Handler', { logGroup: new LogGroup(scope, 'Logs') }),
  }))
  Aspects.of(stack).add({
    visit: (construct) => {
      if (construct instanceof CfnLogGroup)
        construct.addPropertyOverride('LogGroupClass', 'INFREQUENT_ACCESS')
    },
  })
  const paths = synthErrorsOf(stack).map(
    (text) => /'Shop\/(.+)' has .* class INFREQUENT_ACCESS.*Use STANDARD/.exec(text)?.[1],
  )
  expect(paths.toSorted()).toEqual([
    'Handler',
    'Outbox/DeadLetterKeeper/Keeper',
    'Outbox/Redrive',
    'Outbox/Relay',
    'Outbox/Sweeper',
  ])
})

it('warns about a log class that only the deployment knows, and not about the class Standard', () => {
  const { stack, outbox } = setUpOutboxStack()
  override(outbox.relayFunction.logGroup, 'LogGroupClass', LogGroupClass.STANDARD)
  override(outbox.sweeperFunction.logGroup, 'LogGroupClass', new CfnParameter(stack, 'Class').valueAsString)
  expect(warningsOf(stack)).toEqual([
    expect.stringMatching(/Sweeper' has .* class only the deployment knows/),
  ])
})

it.each([
  [Runtime.NODEJS_16_X, ['Both', 'Consumer', 'Writer']],
  [Runtime.NODEJS_22_X, ['Both', 'Consumer', 'Writer']],
  [Runtime.NODEJS_24_X, []],
])('reports each writer and consumer once if the library fails on $name', (runtime, refused) => {
  const { stack, outbox } = setUpOutboxStack()
  const both = handlerFunction(stack, 'Both', { runtime })
  outbox.grantWrite(both)
  outbox.addConsumer(shipping, { handler: both })
  outbox.addConsumer(audit, { handler: handlerFunction(stack, 'Consumer', { runtime }) })
  outbox.grantReadWrite(handlerFunction(stack, 'Writer', { runtime }).addAlias('live'))
  const paths = synthErrorsOf(stack).flatMap(
    (text) =>
      /'Shop\/(.+)' runs nodejs\d+\.x, where serverless-outbox fails.*NODEJS_26_X/.exec(text)?.[1] ?? [],
  )
  expect(paths.toSorted()).toEqual(refused)
})
