// If one of these fails after an update of aws-cdk-lib, the CDK has changed something that it never promised.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { App, Aspects, RemovalPolicy, Stack, Tags, Tokenization } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  AccountRootPrincipal,
  ManagedPolicy,
  PermissionsBoundary,
  Policy,
  PolicyStatement,
  Role,
} from 'aws-cdk-lib/aws-iam'
import { LogGroup } from 'aws-cdk-lib/aws-logs'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { CfnQueue, Queue, QueuePolicy } from 'aws-cdk-lib/aws-sqs'
import { expect, it } from 'vitest'
import {
  beforeReferences,
  beforeTemplate,
  defaultPolicyOf,
  emptyingRole,
  hasBoundaryAspect,
  logGroupOf,
  onOverflowPolicy,
  propertyOverrides,
  queuePolicyOf,
  referencesOf,
  renderResource,
  replaceAttribute,
  unwrapReference,
  variableOf,
} from '../../../lib/cdk/synth/cdk-internals.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'

function setUp() {
  const app = new App()
  const stack = new Stack(app, 'Shop')
  return { app, stack, queue: new CfnQueue(stack, 'Queue') }
}

it('finds the reference that `Stack.consumeReference` has wrapped', () => {
  const { queue } = setUp()
  for (const value of [queue.ref, Stack.consumeReference(queue.ref)])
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

it('tells the aspect that applies a permissions boundary from others', () => {
  const { stack, queue } = setUp()
  Tags.of(queue).add('team', 'orders')
  PermissionsBoundary.of(queue).clear()
  PermissionsBoundary.of(stack).apply(ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'boundary'))
  expect([stack, queue].map(hasBoundaryAspect)).toEqual([true, false])
})

it("finds that aspect wherever the CDK's build breaks its line", () => {
  const { queue } = setUp()
  const visit = new Function('node', 'node.addPropertyOverride\n(\n"Permissions\\\nBoundary", "arn")')
  Aspects.of(queue).add({ visit })
  expect(hasBoundaryAspect(queue)).toBe(true)
})

it("reads a resource's overrides", () => {
  const { queue } = setUp()
  expect(propertyOverrides(queue)).toEqual({})
  queue.addPropertyOverride('RedrivePolicy.maxReceiveCount', 7)
  expect(propertyOverrides(queue)).toEqual({ RedrivePolicy: { maxReceiveCount: 7 } })
})

it("reads a function's variables", () => {
  const fn = handlerFunction(setUp().stack, 'Api', { environment: { EARLY: '1' } })
  fn.addEnvironment('LATE', '2')
  expect(['EARLY', 'LATE', 'UNSET'].map((name) => variableOf(fn, name))).toEqual(['1', '2', undefined])
})

it('renders one resource with its overrides', () => {
  const { stack, queue } = setUp()
  const other = new CfnQueue(stack, 'Other')
  other.addPropertyOverride('QueueName', queue.ref)
  expect(renderResource(other).Resources).toEqual({
    Other: { Type: 'AWS::SQS::Queue', Properties: { QueueName: { Ref: 'Queue' } } },
  })
})

it('can change a template just before it is written, without validation too', () => {
  const { app, queue } = setUp()
  beforeTemplate(queue, 'Hook', () => queue.addPropertyOverride('DelaySeconds', 1))
  const { template } = app.synth({ skipValidation: true }).getStackByName('Shop')
  expect(template.Resources.Queue.Properties).toEqual({ DelaySeconds: 1 })
})

it("can add a reference after the aspects, and sees the app's dependencies by then", () => {
  const { app, stack, queue } = setUp()
  const team = new Stack(app, 'Team')
  const [first, second] = [new CfnQueue(team, 'First'), new CfnQueue(team, 'Second')]
  Aspects.of(second).add({ visit: () => second.node.addDependency(first) })
  const seen: unknown[] = []
  const run = (): void => {
    seen.push(second.obtainDependencies().includes(first), team.dependencies.length)
    second.addPropertyOverride('QueueName', queue.ref)
  }
  Aspects.of(app).add({ visit: (construct) => construct === app && beforeReferences(app, run) })
  app.synth()
  expect(seen).toEqual([true, 0])
  expect(team.dependencies.includes(stack)).toBe(true)
})

it('finds what a resource refers to, and passes over an invalid one', () => {
  const { app, queue } = setUp()
  const team = new Stack(app, 'Team')
  const other = new CfnQueue(team, 'Other', { queueName: `${Stack.consumeReference(queue.ref)}-copy` })
  expect([...new Set(referencesOf(other))].map(({ node }) => node.path)).toEqual([queue.node.path])
  expect(referencesOf(new CfnQueue(team, 'Invalid', { delaySeconds: 'long' }))).toEqual([])
})

it("replaces a role's name, also for the policies that are attached to it", () => {
  const { stack } = setUp()
  const role = new Role(stack, 'Role', { assumedBy: new AccountRootPrincipal() })
  replaceAttribute(role, 'roleName', 'verifier')
  role.addToPolicy(new PolicyStatement({ actions: ['sqs:ListQueues'], resources: ['*'] }))
  Template.fromStack(stack).hasResourceProperties('AWS::IAM::Policy', { Roles: ['verifier'] })
})

it("finds a role's default policy", () => {
  const role = new Role(setUp().stack, 'Role', { assumedBy: new AccountRootPrincipal() })
  role.addToPolicy(new PolicyStatement({ actions: ['sqs:ListQueues'], resources: ['*'] }))
  expect(defaultPolicyOf(role)).toBeInstanceOf(Policy)
})

it("finds a queue's policy once it has a statement", () => {
  const queue = new Queue(setUp().stack, 'Orders')
  expect(queuePolicyOf(queue)).toBeUndefined()
  queue.addToResourcePolicy(new PolicyStatement({ actions: ['sqs:SendMessage'] }))
  expect(queuePolicyOf(queue)).toBeInstanceOf(QueuePolicy)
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
  // `_zod` is no member of the CDK, and zod documents it for libraries.
  const internals = /rawOverrides|attachCustomSynthesis|'(Default|Overflow)Policy|[.']_(?!outbox|zod)[a-z]/
  const users = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.ts') && internals.test(readFileSync(join(folder, path), 'utf8')),
  )
  expect(users.map((path) => basename(path))).toEqual(['cdk-internals.ts'])
})
