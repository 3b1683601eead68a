// Adds the statements of an operator's grant to the grantee's policy.

import { CfnResource } from 'aws-cdk-lib'
import { Grant, type IGrantable, type IPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Construct, Dependable } from 'constructs'
import { OperatorPolicy } from '../limits/operator-policy.js'
import { defaultPolicyOf } from '../synth/cdk-internals.js'
import { acknowledgeWildcards, shareExceptionsWithOverflow } from '../synth/cdk-nag.js'
import { member } from '../synth/final-values.js'
import type { Condition } from '../table/access.js'

export interface Statement {
  readonly actions: string[]
  readonly resourceArns: string[]
  readonly conditions?: Condition
  /**
   * The actions only show settings and counts, and never a payload or a function's variables. If the policy has no room
   * for the ARNs, they are allowed on `*`.
   */
  readonly onlyDescribes?: true
  /**
   * The ARNs that the grant describes, and that 0.2.0 did not name. They lose their exports if their stack has no room for them.
   * All others keep theirs, because a deployed policy may import them.
   */
  readonly dispensableArns?: readonly string[]
}

/**
 * Call this before granting a key: that succeeds through the key's policy, even if the grantee has no policy.
 *
 * @throws when the grantee has no policy to add to
 */
export function grantAll(grantee: IGrantable, statements: readonly Statement[]): Grant {
  let policy: OperatorPolicy | undefined
  const grants = statements.map(
    ({ onlyDescribes, dispensableArns = [], resourceArns: arns, ...statement }) => {
      const resourceArns = arns.map((arn) => (onlyDescribes ? (policy?.arnOrWildcard(arn) ?? arn) : arn))
      const grant = Grant.addToPrincipal({ grantee, resourceArns, ...statement })
      // Only a grant tells which policy the grantee uses.
      policy ??= policyBehind(grantee, grant)
      policy?.note(arns, dispensableArns)
      return grant
    },
  )
  const grant = grants.reduce((all, one) => all.combine(one))
  grant.assertSuccess()
  if (policy !== undefined) policiesOfPrincipals.set(grantee.grantPrincipal, policy)
  if (Role.isRole(grantee.grantPrincipal)) shareExceptionsWithOverflow(grantee.grantPrincipal)
  return grant
}

/**
 * Grants what the commands can do without, unless that would nearly fill the policy. So a policy that had room for an
 * earlier release's grants still deploys. Call `grantAll` first, which finds the policy.
 */
export function grantIfRoom(grantee: IGrantable, statements: readonly Statement[]): void {
  const policy = policiesOfPrincipals.get(grantee.grantPrincipal)
  if (policy === undefined) grantAll(grantee, statements)
  else
    for (const { resourceArns: resources, ...rights } of statements)
      policy.spare.add(grantee.grantPrincipal, { ...rights, resources })
}

/** Tells cdk-nag why the grantee has these wildcard ARNs. Call `grantAll` first, which finds the policy. */
export function explainWildcards(
  { grantPrincipal }: IGrantable,
  arns: readonly string[],
  reason: string,
): void {
  const policy = policiesOfPrincipals.get(grantPrincipal)?.construct
  const holder = Construct.isConstruct(grantPrincipal) ? grantPrincipal : policy
  if (holder !== undefined) acknowledgeWildcards(holder, arns, reason, policy)
}

const policies = new WeakMap<CfnResource, OperatorPolicy>()
const policiesOfPrincipals = new WeakMap<IPrincipal, OperatorPolicy>()

function policyBehind({ grantPrincipal }: IGrantable, grant: Grant): OperatorPolicy | undefined {
  // A grant to a role of the app names its policy only at synth.
  const roots = Role.isRole(grantPrincipal)
    ? [defaultPolicyOf(grantPrincipal)]
    : Dependable.of(grant).dependencyRoots
  const resource = roots.find((root) => member(member(root, 'document'), 'statementCount') !== undefined)
    ?.node.defaultChild
  if (resource === undefined || !CfnResource.isCfnResource(resource)) return undefined
  const policy = policies.get(resource) ?? new OperatorPolicy(resource)
  policies.set(resource, policy)
  return policy
}
