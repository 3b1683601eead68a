import { App, CfnOutput, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  AccountRootPrincipal,
  type IGrantable,
  ManagedPolicy,
  PolicyStatement,
  Role,
} from 'aws-cdk-lib/aws-iam'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { warningsOf } from '../support/cdk/outbox-stack.js'

const env = { account: '111122223333', region: 'eu-west-1' }
const imported = (ops: Stack) => Role.fromRoleName(ops, 'OnCall', 'OnCall')
const created = (ops: Stack) => new Role(ops, 'OnCall', { assumedBy: new AccountRootPrincipal() })
const managed = (ops: Stack) => new ManagedPolicy(ops, 'OnCall')

/** Two consumers in the stack `Shop`, and their operator in `Ops`. The app then adds `characters` of its own. */
function setUp(grantee: (ops: Stack) => IGrantable, { characters = 0, outputs = 0 } = {}) {
  const app = new App({ context: { '@aws-cdk/aws-iam:minimizePolicies': true } })
  const [shop, ops] = [new Stack(app, 'Shop', { env }), new Stack(app, 'Ops', { env })]
  const outbox = new TransactionalOutbox(shop, 'Outbox', { monitoring: false })
  const operator = grantee(ops)
  outbox.grantOperate(operator)
  for (const id of ['Mail', 'Audit']) {
    const consumer = outbox.addConsumer(id, { events: ['Paid'], handler: handlerFunction(shop, id) })
    consumer.grantReplay(operator)
    consumer.grantOperate(operator)
  }
  const resources = [`arn:aws:s3:::${'x'.repeat(characters + 1)}`]
  operator.grantPrincipal.addToPrincipalPolicy(new PolicyStatement({ actions: ['s3:GetObject'], resources }))
  for (let n = 0; n < outputs; n += 1) new CfnOutput(shop, `Output${n}`, { value: 'own' })

  const statements = Object.values<{ Properties: { PolicyDocument?: { Statement: Rendered[] } } }>(
    Template.fromStack(ops).toJSON()['Resources'],
  ).flatMap(({ Properties }) => Properties.PolicyDocument?.Statement ?? [])
  return {
    /** Each action with each of its resources. */
    allowed: statements.flatMap(({ Action, Resource }) =>
      [Action].flat().flatMap((action) => [Resource].flat().map((arn) => `${action} ${JSON.stringify(arn)}`)),
    ),
    outputs: Object.keys(Template.fromStack(shop).toJSON()['Outputs']).sort(),
    warnings: [...new Set(warningsOf(ops).flatMap((text) => /:(operator\w+)]/.exec(text)?.[1] ?? []))],
  }
}

interface Rendered {
  readonly Action: string | string[]
  readonly Resource: unknown
}

const DESCRIBING = [
  'events:ListTargetsByRule',
  'lambda:GetEventSourceMapping',
  'sqs:GetQueueAttributes',
  'sqs:GetQueueUrl',
]
const roomy = setUp(imported)
const isDescribing = (allowed: string): boolean => DESCRIBING.some((action) => allowed.startsWith(action))
const wildcards = ({ allowed }: typeof roomy): string[] =>
  DESCRIBING.filter((action) => allowed.includes(`${action} "*"`))
const others = ({ allowed }: typeof roomy): string[] =>
  allowed.filter((each) => !isDescribing(each) && !each.startsWith('s3:')).sort()

it('a policy with room names each resource once', () => {
  expect(wildcards(roomy)).toEqual([])
  expect(new Set(roomy.allowed.filter(isDescribing)).size).toBe(roomy.allowed.filter(isDescribing).length)
  expect(roomy.warnings).toEqual([])
})

describe('the policy of an imported role', () => {
  it('gets a warning before it is full', () => {
    const nearlyFull = setUp(imported, { characters: 4_700 })
    expect(nearlyFull.warnings).toEqual(['operatorPolicySize'])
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

it('a managed policy is full sooner', () => {
  expect(wildcards(setUp(managed))).toEqual([])
  expect(wildcards(setUp(managed, { characters: 1_600 }))).toEqual(DESCRIBING)
})

it('a role of the app is never full, because the CDK splits its policy', () => {
  const large = setUp(created, { characters: 5_700 })
  expect(wildcards(large)).toEqual([])
  expect(large.warnings).toEqual([])
})

it("uses wildcards only if the consumers' stack has no room for the exports", () => {
  const room = 200 - roomy.outputs.length
  expect(wildcards(setUp(created, { outputs: room }))).toEqual([])
  const crowded = setUp(created, { outputs: room + 1 })
  expect(wildcards(crowded)).toEqual(DESCRIBING)
  expect(crowded.outputs.length).toBeLessThanOrEqual(200)
})
