// Gives a role its rights as managed policies, each in the stack of the resources that it names. So no ARN is exported.

import { Aspects, Stack, Stage } from 'aws-cdk-lib'
import { type IGrantable, type IRole, ManagedPolicy, Role } from 'aws-cdk-lib/aws-iam'
import { Construct, type IConstruct } from 'constructs'
import { deployedSize } from '../limits/deployed-size.js'
import { rootStackOf } from '../monitoring/description.js'
import { acknowledgeWildcards } from '../synth/cdk-nag.js'
import { finalProperty } from '../synth/final-values.js'
import { type Warning, warnAtSynth } from '../synth/validation.js'
import { MAX_POLICY_CHARACTERS, Rights } from './rights.js'

/** A role's default quota. https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html */
const MAX_POLICIES = 20

/** IAM answers a change to such a role with `UnmodifiableEntity`. */
const IDENTITY_CENTER_PREFIX = 'AWSReservedSSO_'

const PAGE = 'docs/security.md#the-on-call-role'
const WILDCARDS = `The names of former resources, objects and log streams are not known at synth, and list actions support none. See ${PAGE}.`

type Granting = (policies: RolePolicies) => void

const pending = new WeakMap<IConstruct, Map<IRole, Granting[]>>()

/** Runs the grant once the app is complete. All outboxes of a stage that grant to one role share its policies. */
export function grantAtSynth(outbox: IConstruct, role: IRole, grant: Granting): void {
  const stage = Stage.of(outbox) ?? outbox.node.root
  const byRole = pending.get(stage) ?? new Map<IRole, Granting[]>()
  pending.set(stage, byRole.set(role, [...(byRole.get(role) ?? []), grant]))
  const visit = (): void => {
    const grants = byRole.get(role)
    if (grants === undefined) return
    byRole.delete(role)
    const policies = new RolePolicies(role)
    for (const one of grants) one(policies)
    const created = policies.create()
    warnAtSynth(outbox, () => warningsOf(role, created))
  }
  // It visits the stage before any stack, so the app's own aspects see the policies.
  Aspects.of(stage).add({ visit }, { priority: 0 })
}

interface Order {
  readonly earlier: IConstruct
  readonly later: IConstruct
}

export class RolePolicies {
  readonly #role: IRole
  readonly #rights = new Map<Stack, Rights>()
  readonly #orders: Order[] = []

  constructor(role: IRole) {
    this.#role = role
  }

  /** The grantee for the resources of this construct. */
  rightsIn(scope: IConstruct): IGrantable {
    const stack = Stack.of(scope)
    const rights = this.#rights.get(stack) ?? new Rights(stack, this.#role)
    this.#rights.set(stack, rights)
    return rights
  }

  /** The CDK works out the order of the stacks only after the policies must exist. */
  noteOrder(order: Order): void {
    this.#orders.push(order)
  }

  create(): ManagedPolicy[] {
    return [...this.#rights].flatMap(([stack, rights]) => {
      // Beside the outbox and its consumers, so that whatever depends on those does not wait for the policies.
      const scope = new Construct(stack, freeId(stack))
      return rights.documents().map((statements, index) => {
        const policy = new ManagedPolicy(scope, `Policy${index + 1}`, { statements })
        const arns = new Set(statements.flatMap(({ resources }) => resources))
        acknowledgeWildcards(
          policy,
          [...arns].filter((arn) => arn.includes('*')),
          WILDCARDS,
          policy,
        )
        this.#attach(policy)
        return policy
      })
    })
  }

  /** The policy names the role, unless the role's stack has to come later. An imported role decides by its `mutable`. */
  #attach(policy: ManagedPolicy): void {
    const role = this.#role
    if (Role.isRole(role) && !this.#comesAfter(role, policy)) policy.attachToRole(role)
    else role.addManagedPolicy(policy)
  }

  #comesAfter(role: Role, policy: ManagedPolicy): boolean {
    // Within one outermost stack, its nested stacks have an order. Otherwise they go with their outermost ones.
    const unitOf = rootStackOf(role) === rootStackOf(policy) ? Stack.of : rootStackOf
    const reached = new Set([unitOf(role)])
    // The loop also visits what it adds.
    for (const stack of reached) {
      for (const earlier of stack.dependencies) reached.add(earlier)
      for (const { earlier, later } of this.#orders) if (unitOf(later) === stack) reached.add(unitOf(earlier))
    }
    return role.stack !== policy.stack && reached.has(unitOf(policy))
  }
}

/** It does not depend on the role's path. Replacing the policies would need twice the quota for a moment. */
function freeId({ node }: Stack): string {
  let count = 1
  while (node.tryFindChild(`OnCallGrant${count}`) !== undefined) count += 1
  return `OnCallGrant${count}`
}

function warningsOf(role: IRole, policies: readonly ManagedPolicy[]): Warning[] {
  const warnings: Warning[] = []
  const attached = policies.filter((policy) => lengthOf(policy, 'roles') > 0).length
  if (!Role.isRole(role) && attached === 0)
    warnings.push({
      id: 'onCallNotAttached',
      text: `This app may not change the role '${role.node.path}', so attach these managed policies yourself: ${policies.map(({ node }) => node.path).join(', ')}. See ${PAGE}.`,
    })
  if (attached > 0 && role.roleName.startsWith(IDENTITY_CENTER_PREFIX))
    warnings.push({
      id: 'onCallProtectedRole',
      text: `The role '${role.node.path}' belongs to IAM Identity Center. IAM refuses to attach policies to such a role, so the deployment will roll back. Create a role that your people assume, and pass that one to \`grantOnCall\`. See ${PAGE}.`,
    })
  const count = Role.isRole(role) ? attached + lengthOf(role, 'managedPolicyArns') : policies.length
  if (count > MAX_POLICIES)
    warnings.push({
      id: 'onCallPolicyCount',
      text: `The role '${role.node.path}' needs ${count} managed policies, and IAM allows ${MAX_POLICIES} by default. Raise that quota, or put the consumers into fewer stacks. See ${PAGE}.`,
    })
  for (const policy of policies) {
    const { characters } = deployedSize(policy, policy.document)
    if (characters > MAX_POLICY_CHARACTERS)
      warnings.push({
        id: 'onCallPolicySize',
        text: `The policy '${policy.node.path}' will use about ${characters} characters, and the deployment fails above ${MAX_POLICY_CHARACTERS}. An aspect has made the names in it longer: shorten them, or set them in the props.`,
      })
  }
  return warnings
}

function lengthOf(construct: IConstruct, property: string): number {
  const list = finalProperty(construct, property)
  return Array.isArray(list) ? list.length : 0
}
