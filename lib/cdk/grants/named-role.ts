// Lets policies in other stacks name a role without an export. If they imported its name, removing the role would fail:
// its stack is deployed first, and CloudFormation refuses to delete an export that is in use.
//
// The stacks still need an order, and ours must not break an app that has the opposite one. So it is chosen last, when
// every reference between the stacks is known.

import { ArnFormat, Lazy, Names, Stack, Token } from 'aws-cdk-lib'
import { CfnManagedPolicy, type CfnRole, type IRole } from 'aws-cdk-lib/aws-iam'
import type { IConstruct } from 'constructs'
import { beforeTemplate, replaceAttribute } from '../synth/cdk-internals.js'
import { deployStackAfter, isDeployedAfter, needsExport, rootStackOf } from '../synth/deployment-order.js'
import { finalProperty } from '../synth/final-values.js'
import { isResource } from '../synth/resource-type.js'

/** A policy's name has at most 128 characters, and the rest is for the Region. */
const POLICY_PREFIX_CHARACTERS = 100

/** By role: the policies that name it in other stacks, until their order is chosen. */
const undecided = new WeakMap<IRole, Set<CfnManagedPolicy>>()

/** For a role that has a fixed name. */
export function referByName(role: IRole): void {
  const reference = role.roleName
  const policies = new Set<CfnManagedPolicy>()
  undecided.set(role, policies)
  const name = Lazy.uncachedString({
    produce: ({ scope }) => {
      if (!needsExport(scope, role.stack)) return reference
      // An aspect may have changed the name.
      const finalName = finalProperty(role, 'roleName')
      if (finalName === undefined) return reference
      if (isResource(scope, CfnManagedPolicy) && isOrderedLast(scope)) policies.add(scope)
      // A stack is the scope only when the CDK writes its template, and so has been seen here with a resource before.
      else if (!Stack.isStack(scope)) deployStackAfter(rootStackOf(scope), rootStackOf(role))
      return Token.asString(finalName)
    },
  })
  replaceAttribute(role, 'roleName', name)
  beforeTemplate(role, 'StackOrder', () => chooseOrder(role))
}

/** Call it for a policy that is attached to the role. Either template can be written first, so both have a hook. */
export function orderLast(policy: IConstruct, role: IRole): void {
  if (undecided.has(role)) beforeTemplate(policy, 'StackOrder', () => chooseOrder(role))
}

function isOrderedLast({ node }: CfnManagedPolicy): boolean {
  return node.scope?.node.tryFindChild('StackOrder') !== undefined
}

function chooseOrder(role: IRole): void {
  const policies = undecided.get(role)
  for (const policy of policies ?? []) {
    const [home, other] = [rootStackOf(role), rootStackOf(policy)]
    if (isDeployedAfter(home, other)) attachFromRole(policy, role)
    else deployStackAfter(other, home)
  }
  policies?.clear()
}

/** The policy exists before the role, so the role names it instead. */
function attachFromRole(policy: CfnManagedPolicy, role: IRole): void {
  const prefix = Names.uniqueResourceName(policy, { maxLength: POLICY_PREFIX_CHARACTERS, separator: '-' })
  // Policies are global, and one stack can be deployed to several Regions.
  policy.managedPolicyName = `${prefix}-${policy.stack.region}`
  policy.roles = undefined
  const resource = role.node.defaultChild as CfnRole
  const arn = role.stack.formatArn({
    service: 'iam',
    region: '',
    resource: 'policy',
    resourceName: `${prefix}-${role.stack.region}`,
    arnFormat: ArnFormat.SLASH_RESOURCE_NAME,
  })
  resource.managedPolicyArns = [...(role.stack.resolve(resource.managedPolicyArns) ?? []), arn]
}
