import { isRecord, type JsonRecord } from '../../../local/cloud/core/json.js'
import type { DeployedTemplate } from './deployed-template.js'
import { deployedValue } from './deployed-template.js'

/** Policy documents at their longest, by the logical ID of the resource that they are attached to. */
export type Policies = ReadonlyMap<string, readonly JsonRecord[]>

interface Attached {
  readonly to: string
  readonly document: unknown
}

/** Each role's inline policies, including those that `AWS::IAM::Policy` resources add. */
export function rolePolicies(template: DeployedTemplate): Policies {
  return policies(template, (id, { Type, Properties }) => {
    if (Type === 'AWS::IAM::Role')
      return list(Properties['Policies']).map((policy) => ({
        to: id,
        document: isRecord(policy) ? policy['PolicyDocument'] : undefined,
      }))
    if (Type !== 'AWS::IAM::Policy') return []
    return list(Properties['Roles']).map((role) => ({
      to: refOf(role),
      document: Properties['PolicyDocument'],
    }))
  })
}

export function managedPolicies(template: DeployedTemplate): Policies {
  return documentsOf(template, 'AWS::IAM::ManagedPolicy', 'PolicyDocument')
}

export function trustPolicies(template: DeployedTemplate): Policies {
  return documentsOf(template, 'AWS::IAM::Role', 'AssumeRolePolicyDocument')
}

export function keyPolicies(template: DeployedTemplate): Policies {
  return documentsOf(template, 'AWS::KMS::Key', 'KeyPolicy')
}

export function queuePolicies(template: DeployedTemplate): Policies {
  return policies(template, (_, { Type, Properties }) =>
    Type !== 'AWS::SQS::QueuePolicy'
      ? []
      : list(Properties['Queues']).map((queue) => ({
          to: refOf(queue),
          document: Properties['PolicyDocument'],
        })),
  )
}

export function bucketPolicies(template: DeployedTemplate): Policies {
  return policies(template, (_, { Type, Properties }) =>
    Type !== 'AWS::S3::BucketPolicy'
      ? []
      : [{ to: refOf(Properties['Bucket']), document: Properties['PolicyDocument'] }],
  )
}

/** A bus has one policy, and each resource adds one statement to it. */
export function busPolicies(template: DeployedTemplate): Policies {
  return policies(template, (_, { Type, Properties }) =>
    Type !== 'AWS::Events::EventBusPolicy'
      ? []
      : [
          {
            to: refOf(Properties['EventBusName'] ?? 'default'),
            document: { Statement: [Properties['Statement']] },
          },
        ],
  )
}

export function tablePolicies(template: DeployedTemplate): Policies {
  return policies(template, (id, { Type, Properties }) => {
    if (Type === 'AWS::DynamoDB::Table') return [{ to: id, document: resourcePolicy(Properties) }]
    if (Type !== 'AWS::DynamoDB::GlobalTable') return []
    return list(Properties['Replicas'])
      .filter(isRecord)
      .map((replica) => ({
        to: `${id} in ${JSON.stringify(replica['Region'])}`,
        document: resourcePolicy(replica),
      }))
  })
}

function resourcePolicy({ ResourcePolicy }: JsonRecord): unknown {
  return isRecord(ResourcePolicy) ? ResourcePolicy['PolicyDocument'] : undefined
}

function documentsOf(template: DeployedTemplate, type: string, property: string): Policies {
  return policies(template, (id, { Type, Properties }) =>
    Type === type ? [{ to: id, document: Properties[property] }] : [],
  )
}

function policies(
  { resources }: DeployedTemplate,
  attachedBy: (id: string, resource: { Type: string; Properties: JsonRecord }) => readonly Attached[],
): Policies {
  const found = new Map<string, JsonRecord[]>()
  for (const [id, resource] of resources)
    for (const { to, document } of attachedBy(id, resource)) {
      const value = deployedValue(document, resources)
      if (isRecord(value)) found.set(to, [...(found.get(to) ?? []), value])
    }
  return found
}

function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

/** Returns the logical ID in a `Ref`, and any other value as text. */
function refOf(value: unknown): string {
  if (isRecord(value) && typeof value['Ref'] === 'string') return value['Ref']
  return typeof value === 'string' ? value : JSON.stringify(value)
}
