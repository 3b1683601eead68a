// If one of these fails after an update of aws-cdk-lib, the CDK has changed something that it never promised.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  App,
  Aspects,
  CfnOutput,
  DefaultTokenResolver,
  NestedStack,
  RemovalPolicy,
  Stack,
  StringConcat,
  Tokenization,
} from 'aws-cdk-lib'
import { Alarm, Metric } from 'aws-cdk-lib/aws-cloudwatch'
import { AccountRootPrincipal, ManagedPolicy, Policy, PolicyStatement, Role } from 'aws-cdk-lib/aws-iam'
import { LogGroup } from 'aws-cdk-lib/aws-logs'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import { expect, it, vi } from 'vitest'
import {
  beforeTemplate,
  defaultPolicyOf,
  emptyingRole,
  fieldsOf,
  isFromExportValue,
  logGroupOf,
  onOverflowPolicy,
  propertyOverrides,
  renderResource,
  renderStack,
  replaceAttribute,
  resolveElement,
  unwrapReference,
  variableNames,
} from '../../../lib/cdk/synth/cdk-internals.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'

function setUp() {
  const app = new App()
  const stack = new Stack(app, 'Shop')
  return { app, stack, queue: new CfnQueue(stack, 'Queue') }
}

it('finds the reference that `Stack.consumeReference` has wrapped', () => {
  const { queue } = setUp()
  // An older CDK wraps no references.
  for (const value of [queue.ref, Stack.consumeReference?.(queue.ref) ?? queue.ref])
    expect(unwrapReference(Tokenization.reverse(value) ?? {})).toBe(Tokenization.reverse(queue.ref))
})

it("finds a function's log group, and creates none", () => {
  const { stack } = setUp()
  const logGroup = new LogGroup(stack, 'Logs')
  expect(logGroupOf(handlerFunction(stack, 'Given', { logGroup }))).toBe(logGroup)
  expect(logGroupOf(handlerFunction(stack, 'Without'))).toBeUndefined()
  const app = new App({ context: { '@aws-cdk/aws-lambda:useCdkManagedLogGroup': true } })
  expect(logGroupOf(handlerFunction(new Stack(app, 'Managed')))).toBeInstanceOf(LogGroup)
})

it("reads a resource's overrides", () => {
  const { queue } = setUp()
  expect(propertyOverrides(queue)).toEqual({})
  queue.addPropertyOverride('RedrivePolicy.maxReceiveCount', 7)
  expect(propertyOverrides(queue)).toEqual({ RedrivePolicy: { maxReceiveCount: 7 } })
})

it("finds a resource's properties among its fields", () => {
  const { queue } = setUp()
  queue.queueName = 'orders'
  expect(fieldsOf(queue).find(([, value]) => value === 'orders')?.[0]).toMatch(/queueName$/)
})

it("reads the names of a function's variables", () => {
  const fn = handlerFunction(setUp().stack, 'Api', { environment: { EARLY: '1' } })
  expect(variableNames(fn.addEnvironment('LATE', '2'))).toEqual(['EARLY', 'LATE'])
})

it("renders a stack's resources and outputs", () => {
  const { stack, queue } = setUp()
  new CfnOutput(stack, 'Url', { value: queue.ref })
  expect(renderStack(stack)).toEqual({
    Resources: { Queue: { Type: 'AWS::SQS::Queue' } },
    Outputs: { Url: { Value: { Ref: 'Queue' } } },
  })
})

it('renders one resource with its overrides', () => {
  const { stack, queue } = setUp()
  const other = new CfnQueue(stack, 'Other')
  other.addPropertyOverride('QueueName', queue.ref)
  expect(renderResource(other).Resources).toEqual({
    Other: { Type: 'AWS::SQS::Queue', Properties: { QueueName: { Ref: 'Queue' } } },
  })
})

it("shows an element's references to a resolver", () => {
  const { stack, queue } = setUp()
  const resolver = new DefaultTokenResolver(new StringConcat())
  const { mock } = vi.spyOn(resolver, 'resolveToken')
  resolveElement(new CfnQueue(stack, 'Other', { queueName: queue.ref }), resolver)
  expect(mock.calls.some(([token]) => token === Tokenization.reverse(queue.ref))).toBe(true)
})

it('leaves an invalid resource for the CDK to report', () => {
  const { app, queue } = setUp()
  Object.assign(queue, { delaySeconds: 'soon' })
  resolveElement(queue, new DefaultTokenResolver(new StringConcat()))
  expect(() => app.synth()).toThrow('delaySeconds')
})

it('can change a template just before it is written, without validation too', () => {
  const { app, queue } = setUp()
  beforeTemplate(queue, 'Hook', () => queue.addPropertyOverride('DelaySeconds', 1))
  const { template } = app.synth({ skipValidation: true }).getStackByName('Shop')
  expect(template.Resources.Queue.Properties).toEqual({ DelaySeconds: 1 })
})

it("replaces an alarm's name and ARN", () => {
  const metric = new Metric({ namespace: 'Shop', metricName: 'Errors' })
  const alarm = new Alarm(setUp().stack, 'Alarm', { metric, threshold: 1, evaluationPeriods: 1 })
  replaceAttribute(alarm, 'alarmName', 'name')
  replaceAttribute(alarm, 'alarmArn', 'arn')
  expect([alarm.alarmName, alarm.renderAlarmRule()]).toEqual(['name', 'ALARM("arn")'])
})

it("tells the outputs of `exportValue` from the app's own", () => {
  const { stack } = setUp()
  const nested = new NestedStack(stack, 'Nested')
  const queue = new CfnQueue(nested, 'Queue')
  stack.exportValue(queue.ref)
  const made = stack.node.findAll().filter((construct) => construct instanceof CfnOutput)
  expect(made.map((output) => isFromExportValue(output, queue))).toEqual([true, true])
  expect(isFromExportValue(new CfnOutput(nested, 'Own', { value: queue.ref }), queue)).toBe(false)
})

it("finds a role's default policy", () => {
  const role = new Role(setUp().stack, 'Role', { assumedBy: new AccountRootPrincipal() })
  role.addToPolicy(new PolicyStatement({ actions: ['sqs:ListQueues'], resources: ['*'] }))
  expect(defaultPolicyOf(role)).toBeInstanceOf(Policy)
})

it.each([true, false])(
  "visits a role's overflow before the app's aspects (stabilisation: %s)",
  (aspectStabilization) => {
    const { app, stack } = setUp()
    const role = new Role(stack, 'Role', { assumedBy: new AccountRootPrincipal() })
    for (const letter of 'abc')
      role.addToPolicy(new PolicyStatement({ actions: ['s3:GetObject'], resources: [letter.repeat(4000)] }))
    const visitors: string[] = []
    Aspects.of(app).add(
      { visit: (node) => node instanceof ManagedPolicy && visitors.push('app') },
      { priority: 0 },
    )
    onOverflowPolicy(role, 'Hook', () => visitors.push('ours'))
    app.synth({ aspectStabilization })
    expect(visitors).toEqual(['ours', 'app'])
  },
)

it('finds the role that empties a bucket', () => {
  const { stack } = setUp()
  const bucket = new Bucket(stack, 'Emptied', {
    removalPolicy: RemovalPolicy.DESTROY,
    autoDeleteObjects: true,
  })
  expect(stack.resolve(emptyingRole(bucket))).toEqual({
    'Fn::GetAtt': [expect.stringContaining('Role'), 'Arn'],
  })
  expect(emptyingRole(new Bucket(stack, 'Kept'))).toBeUndefined()
})

it('no other file names these members, or one that begins with an underscore', () => {
  const folder = fileURLToPath(new URL('../../../lib/cdk', import.meta.url))
  const internals = /rawOverrides|attachCustomSynthesis|'(Default|Overflow)Policy|[.']_(?!outbox)[a-z]/
  const users = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.ts') && internals.test(readFileSync(join(folder, path), 'utf8')),
  )
  expect(users.map((path) => basename(path))).toEqual(['cdk-internals.ts'])
})
