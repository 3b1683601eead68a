// IAM limits a managed policy by itself, but the inline policies of a role, group or user together.

import { CfnResource, Stack } from 'aws-cdk-lib'
import { Role } from 'aws-cdk-lib/aws-iam'
import { deployedSize } from './deployed-size.js'
import { member } from './final-values.js'
import { constructsBeside } from './outputs.js'

/** https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html */
const MAX_INLINE = { role: 10_240, group: 5_120, user: 2_048 } as const
const MAX_MANAGED = 6_144

type Kind = keyof typeof MAX_INLINE
const KINDS = Object.keys(MAX_INLINE) as Kind[]

export const ROLE_POLICY = 'DefaultPolicy'

export interface Usage {
  /** An estimate. It includes the app's other policies that share the limit. */
  readonly characters: number
  readonly max: number
}

/** The limit that the policy comes closest to. `undefined` if it cannot reach any. */
export function policyUsage(policy: CfnResource): Usage | undefined {
  if (policy.cfnResourceType === 'AWS::IAM::ManagedPolicy')
    return { characters: charactersOf(policy), max: MAX_MANAGED }
  const { environment } = policy.stack
  const resources = constructsBeside(policy)
    .filter((construct) => CfnResource.isCfnResource(construct))
    .filter((resource) => resource.stack.environment === environment)
  const usages = KINDS.flatMap((kind) =>
    holdersOf(policy, kind).flatMap((holder) => {
      const sharing = resources.filter((resource) => holdersOf(resource, kind).includes(holder))
      const sizes = sharing.map(charactersOf).filter((size) => size > 0)
      if (sizes.length === 1 && isSplitByCdk(policy)) return []
      return [{ characters: sizes.reduce((sum, size) => sum + size, 0), max: MAX_INLINE[kind] }]
    }),
  )
  return usages.sort((a, b) => b.characters / b.max - a.characters / a.max)[0]
}

/** The CDK keeps the policy of a role that it creates within the limit, but disregards the role's other policies. */
function isSplitByCdk({ node: { scope } }: CfnResource): boolean {
  return scope?.node.id === ROLE_POLICY && Role.isRole(scope.node.scope)
}

/** The names of the roles, groups or users that get inline policies from this resource. */
function holdersOf(resource: CfnResource, kind: Kind): string[] {
  const names = namesOn(resource, kind)
  if (names === undefined) return []
  const { resolved } = deployedSize(Stack.of(resource), { names })
  return [member(resolved, 'names') ?? []].flat().map((name) => JSON.stringify(name))
}

function namesOn(resource: CfnResource, kind: Kind): unknown {
  const type = resource.cfnResourceType.toLowerCase()
  if (type === 'aws::iam::policy') return member(resource, `${kind}s`)
  if (type === `aws::iam::${kind}policy`) return member(resource, `${kind}Name`)
  return type === `aws::iam::${kind}` ? resource.ref : undefined
}

/** A role, group or user has a list of policies, and the other resources are one. */
function charactersOf(resource: CfnResource): number {
  const policies = member(resource, 'policies') ?? [{ policyDocument: member(resource, 'policyDocument') }]
  const { resolved } = deployedSize(resource, { policies })
  return [member(resolved, 'policies')]
    .flat()
    .reduce<number>((sum, policy) => sum + (JSON.stringify(member(policy, 'policyDocument'))?.length ?? 0), 0)
}
