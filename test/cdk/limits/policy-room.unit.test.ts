import { App, CfnOutput, type Environment, Lazy, NestedStack, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  AccountRootPrincipal,
  Group,
  type IGrantable,
  ManagedPolicy,
  Policy,
  PolicyDocument,
  PolicyStatement,
  Role,
} from 'aws-cdk-lib/aws-iam'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { warningsOf } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const env = { account: '111122223333', region: 'eu-west-1' }
const imported = (ops: Stack) => Role.fromRoleName(ops, 'OnCall', 'OnCall')
const created = (ops: Stack) => new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal() })
const managed = (ops: Stack) => new ManagedPolicy(ops, 'OnCall')

const definition = (name: string) => defineConsumer(name, { events: [orderPaid], effects: 'repeatable' })

function statementOf(characters: number): PolicyStatement {
  const resources = [`arn:aws:s3:::${'x'.repeat(characters + 1)}`]
  return new PolicyStatement({ actions: ['s3:GetObject'], resources })
}

interface Options {
  readonly env?: Environment
  readonly characters?: number
  readonly outputs?: number
  readonly nested?: boolean
  /** Adds to the app after the grants. */
  readonly more?: (ops: Stack) => unknown
}

/** Two consumers in the stack `Shop`, and their operator in `Ops`. The app then adds `characters` of its own. */
function setUp(grantee: (ops: Stack) => IGrantable, options: Options = {}) {
  const { characters = 0, outputs = 0, nested, more } = options
  const app = new App({ context: { '@aws-cdk/aws-iam:minimizePolicies': true } })
  const props = { env: options.env ?? env }
  const [shop, ops] = [new Stack(app, 'Shop', props), new Stack(app, 'Ops', props)]
  const home = nested ? new NestedStack(shop, 'Nested') : shop
  const outbox = new TransactionalOutbox(home, 'Outbox', { monitoring: false })
  const operator = grantee(ops)
  outbox.grantOperate(operator)
  const consumers = ['Mail', 'Audit'].map((id) =>
    outbox.addConsumer(definition(id), { handler: handlerFunction(home, id) }),
  )
  for (const consumer of consumers) {
    consumer.grantReplay(operator)
    consumer.grantOperate(operator)
  }
  operator.grantPrincipal.addToPrincipalPolicy(statementOf(characters))
  for (let n = 0; n < outputs; n += 1) new CfnOutput(shop, `Output${n}`, { value: 'own' })
  more?.(ops)

  const statements = Object.values<{ Properties: { PolicyDocument?: { Statement: Rendered[] } } }>(
    Template.fromStack(ops).toJSON()['Resources'],
  ).flatMap(({ Properties }) => Properties.PolicyDocument?.Statement ?? [])
  return {
    /** Each action with each of its resources, without the app's own. */
    allowed: statements
      .flatMap(({ Action, Resource }) =>
        [Action]
          .flat()
          .flatMap((action) => [Resource].flat().map((arn) => `${action} ${JSON.stringify(arn)}`)),
      )
      .filter((each) => !each.includes('arn:aws:s3:::x'))
      .sort(),
    outputs: Object.keys(Template.fromStack(shop).toJSON()['Outputs'])
      .filter((id) => id.startsWith('Exports'))
      .sort(),
    warnings: [...new Set(warningsOf(ops).flatMap((text) => /:(operator\w+)]/.exec(text)?.[1] ?? []))],
    warningText: warningsOf(ops).join('\n'),
  }
}

interface Rendered {
  readonly Action: string | string[]
  readonly Resource: unknown
}

const roomy = setUp(imported)
const SIZE_WARNING = ['operatorPolicySize']

describe('a policy with room', () => {
  it('has no warning', () => {
    expect(roomy.warnings).toEqual([])
  })

  it('has `*` only to list resources, and to read metrics and alarms', () => {
    expect(roomy.allowed.filter((each) => each.endsWith(' "*"')).map((each) => each.split(' ')[0])).toEqual([
      'cloudformation:DescribeStackResources',
      'cloudwatch:DescribeAlarms',
      'cloudwatch:GetMetricData',
      'events:ListRules',
      'events:ListTargetsByRule',
      'lambda:ListEventSourceMappings',
      'scheduler:ListSchedules',
    ])
  })

  it('may look for leftovers, but neither read nor delete their events', () => {
    const onPatterns = roomy.allowed.filter((each) => /shop-\*/i.test(each))
    expect(onPatterns.map((each) => each.split(' ')[0])).toEqual([
      'dynamodb:DescribeTable',
      'dynamodb:Query',
      's3:ListBucket',
      'sqs:GetQueueAttributes',
    ])
    expect(onPatterns[1]).toContain('/index/outbox-by-owner')
  })
})

describe('a policy without room never gains a `*` or loses a statement', () => {
  it.each<[string, (ops: Stack) => IGrantable, Options, string[]]>([
    ["an imported role's is nearly full", imported, { characters: 3_000 }, SIZE_WARNING],
    ["an imported role's is too large", imported, { characters: 5_700 }, SIZE_WARNING],
    ['a managed one is too large', managed, { characters: 1_600 }, SIZE_WARNING],
    ["the CDK splits that of the app's own role", created, { characters: 5_700 }, []],
    ["the consumers' stack has too many outputs", created, { outputs: 200 }, ['operatorOutputs']],
  ])('if %s', (_, grantee, options, warnings) => {
    const { allowed, outputs } = roomy
    expect(setUp(grantee, options)).toMatchObject({ allowed, outputs, warnings })
  })
})

it.each<[string, (ops: Stack) => IGrantable, number]>([
  ["a role's inline policies", imported, 10_240],
  ['a managed policy', managed, 6_144],
  [
    "a group's inline policies",
    (ops) => new Policy(ops, 'OnCall', { groups: [Group.fromGroupName(ops, 'G', 'G')] }),
    5_120,
  ],
])('the warning names the limit of %s, and the fix', (_, grantee, limit) => {
  expect(setUp(grantee, { characters: 5_700 }).warningText).toMatch(
    new RegExp(`about \\d+ characters, and the deployment fails above ${limit}\\..*Use \`grantOnCall\``),
  )
})

it('synth resolves the rest of the app no more often for more operators and stacks', () => {
  const resolutions = (teams: number): number => {
    let count = 0
    const app = new App()
    const [shop, ops] = [new Stack(app, 'Shop'), new Stack(app, 'Ops')]
    const outbox = new TransactionalOutbox(shop, 'Outbox', { monitoring: false })
    const name = Lazy.uncachedString({ produce: () => String(Math.sign(++count)) })
    new Policy(ops, 'Own', { roles: [Role.fromRoleName(ops, 'Other', name)], statements: [statementOf(1)] })
    for (let n = 0; n < teams; n += 1) {
      const scope = new Stack(app, `Team${n}`)
      outbox
        .addConsumer(definition(`Mail${n}`), { handler: handlerFunction(scope), scope })
        .grantReplay(Role.fromRoleName(ops, `OnCall${n}`, `OnCall${n}`))
    }
    app.synth()
    return count
  }
  expect(resolutions(3)).toBe(resolutions(1))
})

describe('the inline policies of one identity share its limit', () => {
  const inline = (ops: Stack, name: string, characters: number) =>
    new Policy(ops, 'Other', {
      roles: [Role.fromRoleName(ops, 'Again', name)],
      statements: [statementOf(characters)],
    })

  it.each<[string, Environment, string[]]>([
    ['in another stack counts', env, SIZE_WARNING],
    ['in another Region counts', { ...env, region: 'us-east-1' }, SIZE_WARNING],
    ['in an unknown account counts', {}, SIZE_WARNING],
    ['in another account does not count', { ...env, account: '444455556666' }, []],
  ])('a policy %s', (_, env, warnings) => {
    const more = (ops: Stack) => inline(new Stack(ops.node.root as App, 'Logs', { env }), 'OnCall', 5_700)
    expect(setUp(imported, { more })).toMatchObject({ allowed: roomy.allowed, warnings })
  })

  it('two stacks without an account may be deployed to the same one', () => {
    const more = (ops: Stack) => inline(new Stack(ops.node.root as App, 'Logs'), 'OnCall', 5_700)
    expect(setUp(imported, { env: {}, more }).warnings).toEqual(SIZE_WARNING)
  })

  it("another role's policy does not count", () => {
    expect(setUp(imported, { more: (ops) => inline(ops, 'Auditor', 5_700) }).warnings).toEqual([])
  })

  it("the inline policies of the app's own role count", () => {
    const inlinePolicies = { Own: new PolicyDocument({ statements: [statementOf(5_700)] }) }
    const role = (ops: Stack) =>
      new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal(), inlinePolicies })
    expect(setUp(role).warnings).toEqual(SIZE_WARNING)
  })
})

it.each([
  ["the consumers' stack", false],
  ["the parent of the consumers' nested stack", true],
])('synth warns from the 201st output of %s', (_, nested) => {
  const outputs = 200 - setUp(created, { nested }).outputs.length
  expect(setUp(created, { nested, outputs }).warnings).toEqual([])
  expect(setUp(created, { nested, outputs: outputs + 1 }).warningText).toMatch(
    /The stack 'Shop' has 201 outputs, and the deployment fails above 200\..*operatorOutputs/,
  )
})
