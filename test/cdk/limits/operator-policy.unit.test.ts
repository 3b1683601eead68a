import {
  App,
  CfnOutput,
  CfnParameter,
  type CfnResource,
  type Environment,
  Lazy,
  NestedStack,
  Stack,
} from 'aws-cdk-lib'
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
import { type OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { warningsOf } from '../../support/cdk/outbox-stack.js'

const env = { account: '111122223333', region: 'eu-west-1' }
const imported = (ops: Stack) => Role.fromRoleName(ops, 'OnCall', 'OnCall')
const created = (ops: Stack) => new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal() })
const managed = (ops: Stack) => new ManagedPolicy(ops, 'OnCall')

function statementOf(characters: number): PolicyStatement {
  const resources = [`arn:aws:s3:::${'x'.repeat(characters + 1)}`]
  return new PolicyStatement({ actions: ['s3:GetObject'], resources })
}

interface Options {
  readonly env?: Environment
  readonly characters?: number
  readonly outputs?: number
  readonly nested?: boolean
  readonly customEventBus?: true
  /** Adds to the app after the grants. */
  readonly more?: (ops: Stack, consumers: OutboxConsumer[]) => unknown
}

/** Two consumers in the stack `Shop`, and their operator in `Ops`. The app then adds `characters` of its own. */
function setUp(grantee: (ops: Stack) => IGrantable, options: Options = {}) {
  const { characters = 0, outputs = 0, nested, customEventBus, more } = options
  const app = new App({ context: { '@aws-cdk/aws-iam:minimizePolicies': true } })
  const props = { env: options.env ?? env }
  const [shop, ops] = [new Stack(app, 'Shop', props), new Stack(app, 'Ops', props)]
  const home = nested ? new NestedStack(shop, 'Nested') : shop
  const outbox = new TransactionalOutbox(home, 'Outbox', { monitoring: false, customEventBus })
  const operator = grantee(ops)
  outbox.grantOperate(operator)
  const consumers = ['Mail', 'Audit'].map((id) =>
    outbox.addConsumer(id, { events: ['Paid'], handler: handlerFunction(home, id) }),
  )
  for (const consumer of consumers) {
    consumer.grantReplay(operator)
    consumer.grantOperate(operator)
  }
  operator.grantPrincipal.addToPrincipalPolicy(statementOf(characters))
  for (let n = 0; n < outputs; n += 1) new CfnOutput(shop, `Output${n}`, { value: 'own' })
  more?.(ops, consumers)

  const statements = Object.values<{ Properties: { PolicyDocument?: { Statement: Rendered[] } } }>(
    Template.fromStack(ops).toJSON()['Resources'],
  ).flatMap(({ Properties }) => Properties.PolicyDocument?.Statement ?? [])
  return {
    /** Each action with each of its resources. */
    allowed: statements.flatMap(({ Action, Resource }) =>
      [Action].flat().flatMap((action) => [Resource].flat().map((arn) => `${action} ${JSON.stringify(arn)}`)),
    ),
    outputs: Object.keys(Template.fromStack(shop).toJSON()['Outputs'])
      .filter((id) => id.startsWith('Exports'))
      .sort(),
    warnings: [...new Set(warningsOf(ops).flatMap((text) => /:(operator\w+)]/.exec(text)?.[1] ?? []))],
  }
}

interface Rendered {
  readonly Action: string | string[]
  readonly Resource: unknown
}

/** Each has a wildcard only in a full policy. `events:ListTargetsByRule` always has one, for `doctor`. */
const DESCRIBING = ['lambda:GetEventSourceMapping', 'sqs:GetQueueAttributes', 'sqs:GetQueueUrl']
const roomy = setUp(imported)
const isDescribing = (allowed: string): boolean =>
  [...DESCRIBING, 'events:ListTargetsByRule'].some((action) => allowed.startsWith(action))
const wildcards = ({ allowed }: typeof roomy): string[] =>
  DESCRIBING.filter((action) => allowed.includes(`${action} "*"`))
const others = ({ allowed }: typeof roomy): string[] =>
  allowed.filter((each) => !isDescribing(each) && !each.startsWith('s3:') && !isSpare(each)).sort()
const isSpare = (allowed: string): boolean => /^cloudformation:Describe|shop-\*/i.test(allowed)

it('a policy with room names each resource once', () => {
  expect(wildcards(roomy)).toEqual([])
  expect(new Set(roomy.allowed.filter(isDescribing)).size).toBe(roomy.allowed.filter(isDescribing).length)
  expect(roomy.warnings).toEqual([])
})

describe('the policy of an imported role', () => {
  it('gets a warning before it is full', () => {
    const nearlyFull = setUp(imported, { characters: 4_700 })
    expect(nearlyFull.warnings).toEqual(['operatorLeftovers', 'operatorPolicySize'])
    expect(wildcards(nearlyFull)).toEqual([])
  })

  it('describes with wildcards when it is full, and keeps its other rights and its exports', () => {
    const full = setUp(imported, { characters: 5_700 })
    expect(wildcards(full)).toEqual(DESCRIBING)
    expect(full.warnings).toContain('operatorWildcards')
    expect(others(full)).toEqual(others(roomy))
    expect(full.outputs).toEqual(roomy.outputs)
  })
})

describe('the rights to look for leftovers', () => {
  it('delete nothing, and show no payload', () => {
    expect(roomy.allowed.filter(isSpare).map((each) => each.split(' ')[0])).toEqual([
      'cloudformation:DescribeStackEvents',
      'sqs:GetQueueAttributes',
      's3:ListBucket',
      'cloudformation:DescribeStackResources',
      'dynamodb:DescribeTable',
      'dynamodb:Query',
    ])
    expect(roomy.allowed.findLast(isSpare)).toContain('/index/outbox-by-owner')
  })

  it('give way before any other right changes', () => {
    const crowded = setUp(imported, { characters: 4_000 })
    expect(crowded.allowed.filter(isSpare)).toEqual([])
    expect(crowded.warnings).toEqual(['operatorLeftovers'])
    expect([wildcards(crowded), others(crowded)]).toEqual([[], others(roomy)])
  })

  it('stay in a policy that the CDK has split off, which must not be empty', () => {
    const inlinePolicies = { Own: new PolicyDocument({ statements: [statementOf(9_000)] }) }
    const role = (ops: Stack) =>
      new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal(), inlinePolicies })
    const first = (ops: Stack) => {
      const filled = role(ops)
      filled.addToPolicy(statementOf(9_800))
      return filled
    }
    expect(setUp(first).allowed).toContain(roomy.allowed.find(isSpare))
  })

  it.each([
    ['grantOperate', true],
    ['grantErase', false],
  ] as const)('of %s never take a policy past its limit (minimised: %s)', (grant, isMinimised) => {
    const rendered = (characters: number): string => {
      const app = new App({ context: { '@aws-cdk/aws-iam:minimizePolicies': isMinimised } })
      const stack = new Stack(app, 'Shop', { env })
      const operator = managed(stack)
      new TransactionalOutbox(stack, 'Outbox', { monitoring: false })[grant](operator)
      operator.addStatements(statementOf(characters))
      // cdk-nag 2 runs before the statements are left out, so its suppressions always name the patterns.
      return JSON.stringify(
        Template.fromStack(stack).findResources('AWS::IAM::ManagedPolicy'),
        (key, value) => (key === 'cdk_nag' ? undefined : value),
      )
    }
    expect(rendered(0)).toContain('DescribeStackEvents')
    expect(rendered(4_000)).not.toMatch(/DescribeStack|Shop-\*|null/)
  })
})

it('a managed policy is full sooner', () => {
  expect(wildcards(setUp(managed))).toEqual([])
  expect(wildcards(setUp(managed, { characters: 1_600 }))).toEqual(DESCRIBING)
})

it.each<[string, (policy: CfnResource) => unknown]>([
  ['assigns', (policy) => Object.assign(policy.cfnOptions, { metadata: { reviewed: true } })],
  ['overrides', (policy) => policy.addOverride('Metadata', { reviewed: true })],
])('a full policy keeps its exports if the app %s its metadata', (_, replace) => {
  const more = (ops: Stack) => replace(ops.node.findChild('OnCall').node.defaultChild as CfnResource)
  expect(setUp(managed, { characters: 1_600, more }).outputs).toEqual(roomy.outputs)
})

it('a policy with room has no metadata', () => {
  const stack = new Stack()
  const operator = managed(stack)
  const outbox = new TransactionalOutbox(stack, 'Outbox', { monitoring: false })
  outbox.addConsumer('Mail', { events: ['Paid'], handler: handlerFunction(stack) }).grantReplay(operator)
  const policies = Template.fromStack(stack).findResources('AWS::IAM::ManagedPolicy')
  expect(Object.values(policies).map(Object.keys)).toEqual([['Type', 'Properties']])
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
        .addConsumer(`Mail${n}`, { events: ['Paid'], handler: handlerFunction(scope), scope })
        .grantReplay(Role.fromRoleName(ops, `OnCall${n}`, `OnCall${n}`))
    }
    app.synth()
    return count
  }
  expect(resolutions(3)).toBe(resolutions(1))
})

it('a nested stack of operators does without the newer ARNs when it runs out of parameters', () => {
  const synth = (own: number) => {
    const shop = new Stack()
    const [team, ops] = [new NestedStack(shop, 'Team'), new NestedStack(shop, 'Ops')]
    new TransactionalOutbox(shop, 'Outbox', { monitoring: false })
      .addConsumer('Mail', { events: ['Paid'], handler: handlerFunction(team), scope: team })
      .grantReplay(created(ops))
    for (let n = 0; n < own; n += 1) new CfnParameter(ops, `Own${n}`, { default: 'own' })
    return Object.keys(Template.fromStack(ops).toJSON()['Parameters']).length
  }
  const room = 200 - synth(0)
  expect(synth(room)).toBe(200)
  expect(synth(room + 1)).toBeLessThanOrEqual(200)
})

it('a role of the app is never full, because the CDK splits its policy', () => {
  const large = setUp(created, { characters: 5_700 })
  expect(wildcards(large)).toEqual([])
  expect(large.warnings).toEqual([])
})

describe('the inline policies of one identity share its limit', () => {
  const inline = (ops: Stack, name: string, characters: number) =>
    new Policy(ops, 'Other', {
      roles: [Role.fromRoleName(ops, 'Again', name)],
      statements: [statementOf(characters)],
    })

  it("a policy that is attached to a group has the group's limit", () => {
    const ofGroup = (ops: Stack) =>
      new Policy(ops, 'OnCall', { groups: [Group.fromGroupName(ops, 'G', 'G')] })
    expect(wildcards(setUp(ofGroup, { characters: 600 }))).toEqual(DESCRIBING)
  })

  it('another policy of the role counts, even in another stack', () => {
    const more = (ops: Stack) => inline(new Stack(ops.node.root as App, 'Logs', { env }), 'OnCall', 5_700)
    const full = setUp(imported, { more })
    expect(wildcards(full)).toEqual(DESCRIBING)
    expect(full.outputs).toEqual(roomy.outputs)
  })

  it.each<[string, Environment, string[]]>([
    ['in another Region counts', { ...env, region: 'us-east-1' }, ['operatorWildcards']],
    ['in another account does not count', { ...env, account: '444455556666' }, []],
    ['in an unknown account gets no wildcards', {}, ['operatorLeftovers']],
  ])('a policy %s', (_, env, warnings) => {
    const more = (ops: Stack) => inline(new Stack(ops.node.root as App, 'Logs', { env }), 'OnCall', 5_700)
    expect(setUp(imported, { more }).warnings.slice(0, 1)).toEqual(warnings)
  })

  it('two stacks without an account may be meant for different ones', () => {
    const more = (ops: Stack) => inline(new Stack(ops.node.root as App, 'Logs'), 'OnCall', 5_700)
    expect(setUp(imported, { env: {}, more }).warnings).toEqual(['operatorLeftovers', 'operatorPolicySize'])
    expect(wildcards(setUp(imported, { env: {}, characters: 5_700 }))).toEqual(DESCRIBING)
  })

  it("another role's policy does not count", () => {
    expect(setUp(imported, { more: (ops) => inline(ops, 'Auditor', 5_700) }).warnings).toEqual([])
  })

  it("the inline policies of the app's own role count", () => {
    const inlinePolicies = { Own: new PolicyDocument({ statements: [statementOf(5_700)] }) }
    const role = (ops: Stack) =>
      new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal(), inlinePolicies })
    expect(wildcards(setUp(role))).toEqual(DESCRIBING)
  })
})

describe("when the consumers' stack runs out of outputs", () => {
  const room = 200 - roomy.outputs.length

  it('nothing changes up to the last one, even if two stacks import the same', () => {
    const more: Options['more'] = (ops, consumers) => {
      const other = new Stack(ops.node.root as App, 'Other', { env })
      for (const { queue, node } of consumers) {
        new CfnOutput(other, node.id, { value: queue.queueArn })
        Stack.of(queue).exportValue(queue.queueArn)
      }
    }
    const full = setUp(created, { outputs: room, more })
    expect(full.warnings).toEqual([])
    expect(full.outputs).toEqual(roomy.outputs)
  })

  it('only the exports that 0.2.0 did not have go', () => {
    const crowded = setUp(created, { outputs: room + 1 })
    expect(wildcards(crowded)).toEqual(DESCRIBING)
    expect(crowded.warnings).toEqual(['operatorWildcards'])
    expect(crowded.outputs).toEqual(roomy.outputs.filter((id) => !/Rule|Undelivered/.test(id)))
  })

  it('a custom bus keeps the exports of its subscribers and their queues', () => {
    const { outputs } = setUp(created, { customEventBus: true })
    expect(setUp(created, { customEventBus: true, outputs: 200 }).outputs).toEqual(outputs)
  })

  it("other stacks' imports count", () => {
    const more: Options['more'] = (ops, [mail]) =>
      new CfnOutput(new Stack(ops.node.root as App, 'Monitoring', { env }), 'Name', {
        value: String(mail?.queue.queueName),
      })
    expect(setUp(created, { outputs: room, more }).outputs.length + room).toBeLessThanOrEqual(200)
  })

  it('the parent of a nested stack counts', () => {
    const outputs = 200 - setUp(created, { nested: true }).outputs.length
    expect(setUp(created, { nested: true, outputs }).warnings).toEqual([])
    expect(setUp(created, { nested: true, outputs: outputs + 1 }).warnings).toEqual(['operatorWildcards'])
  })

  it("a nested stack's value counts once if the parent also exports it", () => {
    const more: Options['more'] = (_, consumers) =>
      consumers.map(({ queue }) => Stack.of(queue).nestedStackParent?.exportValue(queue.queueArn))
    const { outputs } = setUp(created, { nested: true, more })
    expect(setUp(created, { nested: true, more, outputs: 200 - outputs.length }).outputs).toEqual(outputs)
  })

  it('synth warns if there are still too many', () => {
    expect(setUp(created, { outputs: room + 5 }).warnings).toContain('operatorOutputs')
  })
})
