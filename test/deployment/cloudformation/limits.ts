import { isRecord, type JsonRecord } from '../../../local/cloud/core/json.js'
import type { DeployedTemplate } from './deployed-template.js'
import { deployedValue } from './deployed-template.js'
import {
  bucketPolicies,
  busPolicies,
  keyPolicies,
  managedPolicies,
  type Policies,
  queuePolicies,
  rolePolicies,
  tablePolicies,
  trustPolicies,
} from './policies.js'

const KIB = 1_024

/** A size or count that AWS limits. */
interface Limit {
  readonly what: string
  readonly max: number
  /** Returns the amount for each logical ID. */
  readonly measure: (template: DeployedTemplate) => ReadonlyMap<string, number>
}

export function exceededLimits(template: DeployedTemplate): string[] {
  return LIMITS.flatMap(({ what, max, measure }) =>
    [...measure(template)]
      .filter(([, found]) => found > max)
      .map(([id, found]) => `${id}: at most ${max} ${what}, got ${found}`),
  )
}

/** Most of these are not checked by the CDK's template validation. */
const LIMITS: readonly Limit[] = [
  // https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html
  {
    what: 'bytes of the template',
    max: 1_000_000,
    measure: ({ text }) => new Map([['template', bytes(text)]]),
  },
  { what: 'resources', max: 500, measure: ({ resources }) => new Map([['template', resources.size]]) },
  { what: 'outputs', max: 200, measure: ({ outputs }) => new Map([['template', outputs.size]]) },
  {
    what: "characters of an output's description",
    max: 1_024,
    measure: ({ outputs }) => measured(outputs, ({ Description }) => String(Description ?? '').length),
  },
  // https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
  {
    what: "characters of a role's inline policies",
    max: 10_240,
    measure: ofPolicies(rolePolicies, characters),
  },
  { what: 'characters of a managed policy', max: 6_144, measure: ofPolicies(managedPolicies, characters) },
  { what: 'characters of a trust policy', max: 2_048, measure: ofPolicies(trustPolicies, characters) },
  {
    what: 'managed policies of a role',
    max: 10,
    measure: ofResources('AWS::IAM::Role', ({ ManagedPolicyArns }) => list(ManagedPolicyArns).length),
  },
  // https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-policies.html
  { what: "bytes of a queue's policy", max: 8 * KIB, measure: ofPolicies(queuePolicies, allBytes) },
  { what: "statements of a queue's policy", max: 20, measure: ofPolicies(queuePolicies, sum(statements)) },
  { what: "conditions of a queue's policy", max: 10, measure: ofPolicies(queuePolicies, sum(conditions)) },
  { what: "principals of a queue's policy", max: 50, measure: ofPolicies(queuePolicies, sum(principals)) },
  {
    what: "actions of a statement of a queue's policy",
    max: 7,
    measure: ofPolicies(queuePolicies, mostActions),
  },
  // A second policy silently replaces the first.
  { what: 'policies of a queue', max: 1, measure: ofPolicies(queuePolicies, ({ length }) => length) },
  {
    what: "characters of a queue's name",
    max: 80,
    measure: ofResources('AWS::SQS::Queue', ({ QueueName }) => String(deployedValue(QueueName) ?? '').length),
  },
  // https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-quota.html
  { what: "characters of a bus's policy", max: 10_240, measure: ofPolicies(busPolicies, characters) },
  {
    what: 'characters of an event pattern',
    max: 2_048,
    measure: ofResources('AWS::Events::Rule', ({ EventPattern }) => textOf(EventPattern).length),
  },
  // https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucket-policies.html
  { what: "bytes of a bucket's policy", max: 20 * KIB, measure: ofPolicies(bucketPolicies, allBytes) },
  // https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/rbac-considerations.html
  { what: "bytes of a table's policy", max: 20 * KIB, measure: ofPolicies(tablePolicies, allBytes) },
  // https://docs.aws.amazon.com/kms/latest/developerguide/resource-limits.html
  { what: "bytes of a key's policy", max: 32 * KIB, measure: ofPolicies(keyPolicies, allBytes) },
  // https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html
  {
    what: "bytes of a function's environment",
    max: 4 * KIB,
    measure: ofResources('AWS::Lambda::Function', ({ Environment }) => bytesOfVariables(Environment)),
  },
]

function ofPolicies(
  policies: (template: DeployedTemplate) => Policies,
  count: (documents: readonly JsonRecord[]) => number,
): Limit['measure'] {
  return (template) => measured(policies(template), count)
}

function ofResources(type: string, count: (properties: JsonRecord) => number): Limit['measure'] {
  return ({ resources }) =>
    new Map(
      [...resources]
        .filter(([, { Type }]) => Type === type)
        .map(([id, { Properties }]) => [id, count(Properties)] as const),
    )
}

function measured<Value>(
  values: ReadonlyMap<string, Value>,
  count: (value: Value) => number,
): Map<string, number> {
  return new Map([...values].map(([id, value]) => [id, count(value)]))
}

/** White space is not counted. */
function characters(documents: readonly JsonRecord[]): number {
  return documents.map((document) => JSON.stringify(document).replaceAll(/\s/g, '').length).reduce(add, 0)
}

function allBytes(documents: readonly JsonRecord[]): number {
  return documents.map((document) => bytes(JSON.stringify(document))).reduce(add, 0)
}

function sum(count: (statement: JsonRecord) => number): (documents: readonly JsonRecord[]) => number {
  return (documents) => statementsOf(documents).map(count).reduce(add, 0)
}

function statements(): number {
  return 1
}

/** Each key of each operator counts as one condition. */
function conditions({ Condition }: JsonRecord): number {
  if (!isRecord(Condition)) return 0
  return Object.values(Condition)
    .map((keys) => (isRecord(keys) ? Object.keys(keys).length : 0))
    .reduce(add, 0)
}

function principals({ Principal }: JsonRecord): number {
  return isRecord(Principal) ? Object.values(Principal).flat().length : 1
}

function mostActions(documents: readonly JsonRecord[]): number {
  return Math.max(0, ...statementsOf(documents).map(({ Action }) => [Action].flat().length))
}

function statementsOf(documents: readonly JsonRecord[]): JsonRecord[] {
  return documents.flatMap(({ Statement }) => [Statement].flat().filter(isRecord))
}

function bytesOfVariables(environment: unknown): number {
  const variables = isRecord(environment) ? environment['Variables'] : undefined
  if (!isRecord(variables)) return 0
  return Object.entries(variables)
    .map(([name, value]) => bytes(name) + bytes(textOf(value)))
    .reduce(add, 0)
}

function textOf(value: unknown): string {
  const deployed = deployedValue(value)
  return typeof deployed === 'string' ? deployed : (JSON.stringify(deployed) ?? '')
}

function bytes(text: string): number {
  return Buffer.byteLength(text)
}

function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function add(sum: number, next: number): number {
  return sum + next
}
