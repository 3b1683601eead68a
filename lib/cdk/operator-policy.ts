// An operator's policy names every consumer's resources, so it grows with the app. This keeps it within AWS's limits.

import { CfnOutput, CfnResource, Lazy, Stack } from 'aws-cdk-lib'
import { Grant, type IGrantable, type PolicyDocument, Role } from 'aws-cdk-lib/aws-iam'
import { Dependable, type IConstruct } from 'constructs'
import { deployedSize } from './synth/deployed-size.js'
import { member } from './synth/final-values.js'
import { type Warning, warnAtSynth } from './synth/validation.js'
import type { Condition } from './table/access.js'

export interface Statement {
  readonly actions: string[]
  readonly resourceArns: string[]
  readonly conditions?: Condition
  /**
   * The actions only show settings and counts, and never a payload or a function's variables. If the policy has no room
   * for the ARNs, they are allowed on `*`.
   */
  readonly onlyDescribes?: true
}

/**
 * Call this before granting a key: that succeeds through the key's policy, even if the grantee has no policy.
 *
 * @throws when the grantee has no policy to add to
 */
export function grantAll(grantee: IGrantable, statements: readonly Statement[]): Grant {
  let policy: OperatorPolicy | undefined
  const grants = statements.map(({ onlyDescribes, resourceArns: arns, ...statement }) => {
    const resourceArns = arns.map((arn) => (onlyDescribes ? (policy?.arnOrWildcard(arn) ?? arn) : arn))
    const grant = Grant.addToPrincipal({ grantee, resourceArns, ...statement })
    // Only a grant tells which policy the grantee uses.
    policy ??= policyBehind(grantee, grant)
    policy?.note(arns)
    return grant
  })
  const grant = grants.reduce((all, one) => all.combine(one))
  grant.assertSuccess()
  return grant
}

/** A `Policy` or a `ManagedPolicy`. */
interface PolicyConstruct extends IConstruct {
  readonly document: PolicyDocument
}

const ROLE_POLICY = 'DefaultPolicy'

const policies = new WeakMap<PolicyConstruct, OperatorPolicy>()

function policyBehind({ grantPrincipal }: IGrantable, grant: Grant): OperatorPolicy | undefined {
  // A grant to a role of the app names its policy only at synth.
  const roots = Role.isRole(grantPrincipal)
    ? [grantPrincipal.node.tryFindChild(ROLE_POLICY)]
    : Dependable.of(grant).dependencyRoots
  const construct = roots.find(
    (root): root is PolicyConstruct => member(member(root, 'document'), 'statementCount') !== undefined,
  )
  if (construct === undefined) return undefined
  const policy = policies.get(construct) ?? new OperatorPolicy(construct)
  policies.set(construct, policy)
  return policy
}

/** https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html */
const MAX_CHARACTERS = { role: 10_240, managedPolicy: 6_144, group: 5_120, user: 2_048 }
/** https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-limits.html */
const MAX_OUTPUTS = 200
/** The size is an estimate, so the warning comes a little early. */
const NEARLY_FULL = 0.9

/** The limit that naming every ARN would pass. */
type Shortage = 'characters' | 'outputs'

class OperatorPolicy {
  readonly #policy: PolicyConstruct
  /** The document is no substitute, because the CDK moves some statements of a role to other policies. */
  readonly #arns = new Set<string>()
  /** One token per ARN, so that the CDK still merges the statements of two grants. */
  readonly #tokens = new Map<string, string>()
  #verdict: { readonly statements: number; readonly shortage?: Shortage } | undefined

  constructor(policy: PolicyConstruct) {
    this.#policy = policy
    const resource = policy.node.defaultChild
    if (resource !== undefined && CfnResource.isCfnResource(resource))
      resource.addMetadata(
        'serverless-outbox:imports',
        Lazy.uncachedAny({ produce: () => this.#keptImports() }),
      )
    warnAtSynth(policy, () => [...this.#wildcardWarnings(), ...this.#sizeWarnings()])
  }

  note(arns: readonly string[]): void {
    for (const arn of arns) this.#arns.add(arn)
  }

  arnOrWildcard(arn: string): string {
    const token =
      this.#tokens.get(arn) ??
      Lazy.uncachedString({ produce: () => (this.#shortage() === undefined ? arn : '*') })
    this.#tokens.set(arn, token)
    return token
  }

  #shortage(): Shortage | undefined {
    const statements = this.#policy.document.statementCount
    if (this.#verdict?.statements === statements) return this.#verdict.shortage
    // Measuring resolves our own tokens. They find this verdict, and name their ARNs.
    this.#verdict = { statements }
    if (this.#needsTooManyOutputs()) this.#verdict = { statements, shortage: 'outputs' }
    else if (this.#isOver(this.#maxCharacters())) this.#verdict = { statements, shortage: 'characters' }
    return this.#verdict.shortage
  }

  #isOver(max: number): boolean {
    return Number.isFinite(max) && this.#characters() > max
  }

  #characters(): number {
    return deployedSize(this.#policy, this.#policy.document).characters
  }

  #maxCharacters(): number {
    const owner = this.#policy.node.scope
    if ('managedPolicyArn' in this.#policy) return MAX_CHARACTERS.managedPolicy
    // The CDK spreads the statements of a role that it creates over several policies.
    if (Role.isRole(owner) && this.#policy.node.id === ROLE_POLICY) return Number.POSITIVE_INFINITY
    if (member(owner, 'groupName') !== undefined) return MAX_CHARACTERS.group
    return member(owner, 'userName') === undefined ? MAX_CHARACTERS.role : MAX_CHARACTERS.user
  }

  /** Each resource of another stack needs an output there. This never counts too many, so no deployed export goes. */
  #needsTooManyOutputs(): boolean {
    const resources = [...deployedSize(this.#policy, [...this.#arns]).resources]
    const here = Stack.of(this.#policy)
    return [...new Set(resources.map(({ stack }) => stack))]
      .filter((stack) => stack !== here && stack.environment === here.environment)
      .some(
        (stack) => ownOutputs(stack) + resources.filter((each) => each.stack === stack).length > MAX_OUTPUTS,
      )
  }

  /**
   * Without a reference, the other stack would drop its exports. It is deployed first, and CloudFormation refuses that
   * while the deployed policy still imports them. So the references move to the metadata, which IAM does not count.
   */
  #keptImports(): string[] | undefined {
    if (this.#tokens.size === 0 || this.#shortage() !== 'characters') return undefined
    const here = Stack.of(this.#policy)
    const imported = [...this.#tokens.keys()].filter((arn) =>
      [...deployedSize(this.#policy, [arn]).resources].some(({ stack }) => stack !== here),
    )
    return imported.length === 0 ? undefined : imported
  }

  #wildcardWarnings(): Warning[] {
    const shortage = this.#tokens.size === 0 ? undefined : this.#shortage()
    if (shortage === undefined) return []
    const reason =
      shortage === 'characters'
        ? `This policy would have more than ${this.#maxCharacters()} characters`
        : `The consumers' stack would need more than ${MAX_OUTPUTS} outputs for this policy`
    return [
      {
        id: 'operatorWildcards',
        text: `${reason}, so it allows describing any queue, event source mapping, rule and subscriber. Reading, sending and deleting messages stay limited to the consumers that you granted. See docs/security.md#operators-of-many-consumers.`,
      },
    ]
  }

  #sizeWarnings(): Warning[] {
    const max = this.#maxCharacters()
    if (!this.#isOver(max * NEARLY_FULL)) return []
    return [
      {
        id: 'operatorPolicySize',
        text: `This policy will have about ${this.#characters()} characters, and the deployment fails above ${max}. Inline policies share that limit with the others of their role, group or user. Grant some consumers to another \`ManagedPolicy\`, and attach it to the operator.`,
      },
    ]
  }
}

/** The CDK adds its own under `Exports`, while it resolves the references. */
function ownOutputs(stack: Stack): number {
  return stack.node
    .findAll()
    .filter((construct) => construct instanceof CfnOutput)
    .filter((output) => output.stack === stack && output.node.scope?.node.id !== 'Exports').length
}
