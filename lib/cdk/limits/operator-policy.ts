// An operator's policy names every consumer's resources, so it grows with the app. This keeps it within AWS's limits.

import { type CfnResource, Lazy, Stack } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { member } from '../synth/final-values.js'
import { type Warning, warnAtSynth } from '../synth/validation.js'
import { deployedSize } from './deployed-size.js'
import { crossesFullStack, exportingStacks, MAX_OUTPUTS, outputsOf } from './outputs.js'
import { maybeSameAccount, policyUsage, surelySameAccount } from './policy-room.js'
import { SpareStatements } from './spare-statements.js'

/** The size is an estimate, so the warning comes a little early. */
const NEARLY_FULL = 0.9

/** The limit that naming every ARN would pass. */
interface Shortage {
  /** The start of a sentence. */
  readonly reason: string
  /** The ARNs whose stacks have no room to pass them on. */
  readonly unexported: readonly string[]
}

/**
 * What is being measured. For `arns`, all policies name every ARN and have no spare statements. For `spare`, they all
 * have them. So their order does not matter.
 */
let measuring: 'arns' | 'spare' | undefined

function measure<Result>(what: typeof measuring, work: () => Result): Result {
  const outer = measuring
  measuring = what
  try {
    return work()
  } finally {
    measuring = outer
  }
}

const IMPORTS_KEY = 'serverless-outbox:imports'

export class OperatorPolicy {
  readonly spare: SpareStatements = new SpareStatements((id) =>
    measuring === undefined ? this.#leftOut?.includes(id) === true : measuring === 'arns',
  )
  /** The `Policy` or `ManagedPolicy`. */
  readonly construct: IConstruct
  readonly #resource: CfnResource
  /** The policy's document may lack some of these, because the CDK moves some statements of a role to other policies. */
  readonly #arns = new Set<string>()
  readonly #dispensable = new Set<string>()
  /** One token per ARN, so that the CDK still merges the statements of two grants. */
  readonly #tokens = new Map<string, string>()
  #verdict: { readonly shortage?: Shortage } | undefined
  /** The IDs of the spare statements that have no room. */
  #leftOut: readonly string[] | undefined

  constructor(resource: CfnResource) {
    this.construct = resource.node.scope ?? resource
    this.#resource = resource
    const imports = Lazy.uncachedAny({
      produce: ({ preparing }) => {
        if (preparing && measuring === undefined)
          this.#leftOut ??= measure('spare', () => this.#spareWithoutRoom())
        return this.#keptImports(this.#shortage(preparing))
      },
    })
    // An app can replace the metadata in either way, and the other one survives.
    resource.addMetadata(IMPORTS_KEY, imports)
    resource.addOverride(`Metadata.${IMPORTS_KEY}`, imports)
    warnAtSynth(this.construct, () => [
      ...this.#wildcardWarnings(),
      ...this.#spareWarnings(),
      ...this.#sizeWarnings(),
      ...this.#outputWarnings(),
    ])
  }

  note(arns: readonly string[], dispensable: readonly string[]): void {
    for (const arn of arns) this.#arns.add(arn)
    for (const arn of dispensable) this.#dispensable.add(arn)
  }

  arnOrWildcard(arn: string): string {
    const token =
      this.#tokens.get(arn) ??
      Lazy.uncachedString({
        produce: ({ preparing }) => (this.#shortage(preparing) === undefined ? arn : '*'),
      })
    this.#tokens.set(arn, token)
    return token
  }

  /** @param preparing true when the CDK looks for references. The app is complete then, and has no exports yet. */
  #shortage(preparing: boolean): Shortage | undefined {
    if (measuring === 'arns' || this.#tokens.size === 0) return undefined
    if (preparing) this.#verdict ??= { shortage: measure('arns', () => this.#findShortage()) }
    return this.#verdict?.shortage
  }

  #findShortage(): Shortage | undefined {
    const unexported = [...this.#dispensable].filter((arn) =>
      this.#targets([arn]).some((target) => crossesFullStack(target, this.#resource)),
    )
    if (unexported.length > 0)
      return { reason: `A stack would need more than ${MAX_OUTPUTS} outputs or parameters`, unexported }
    const usage = policyUsage(this.#resource, surelySameAccount)
    if (usage === undefined || usage.characters <= usage.max) return undefined
    return { reason: `This policy would pass IAM's limit of ${usage.max} characters`, unexported }
  }

  /** Those that the CDK has moved to another policy of the role stay, because that one must not be empty. */
  #spareWithoutRoom(): string[] {
    const usage = this.spare.ids.length === 0 ? undefined : policyUsage(this.#resource, maybeSameAccount)
    if (usage === undefined || usage.characters <= usage.max * NEARLY_FULL) return []
    const document = member(this.#resource, 'policyDocument')
    const text = JSON.stringify(deployedSize(this.#resource, { document }).resolved)
    return this.spare.ids.filter((id) => text.includes(`"${id}"`))
  }

  #targets(arns: readonly string[]): CfnResource[] {
    return [...deployedSize(this.#resource, arns).resources]
  }

  /**
   * Without a reference, the other stack would drop its exports. It is deployed first, and CloudFormation refuses that
   * while the deployed policy still imports them. So the references move to the metadata, which IAM does not count.
   */
  #keptImports(shortage: Shortage | undefined): string[] | undefined {
    if (shortage === undefined) return undefined
    const here = Stack.of(this.#resource)
    const imported = [...this.#tokens.keys()]
      .filter((arn) => !shortage.unexported.includes(arn))
      .filter((arn) => this.#targets([arn]).some(({ stack }) => stack !== here))
    return imported.length === 0 ? undefined : imported
  }

  #wildcardWarnings(): Warning[] {
    const shortage = this.#verdict?.shortage
    if (shortage === undefined) return []
    return [
      {
        id: 'operatorWildcards',
        text: `${shortage.reason}, so the operator may describe any queue, event source mapping, rule and subscriber. Reading, sending and deleting messages stay limited to the consumers that you granted. See docs/security.md#operators-of-many-consumers.`,
      },
    ]
  }

  #spareWarnings(): Warning[] {
    if (this.#leftOut === undefined || this.#leftOut.length === 0) return []
    return [
      {
        id: 'operatorLeftovers',
        text: 'This policy has no room for the rights to look for what deployments leave behind, so `outbox doctor` and `outbox erase` will say that they cannot check that. Move some grants to a `ManagedPolicy`, and attach it to the operator. See docs/security.md#operators-of-many-consumers.',
      },
    ]
  }

  #sizeWarnings(): Warning[] {
    const usage = policyUsage(this.#resource, maybeSameAccount)
    if (usage === undefined || usage.characters <= usage.max * NEARLY_FULL) return []
    return [
      {
        id: 'operatorPolicySize',
        text: `This policy will use about ${usage.characters} characters, and the deployment fails above ${usage.max}. For an inline policy, that includes the others that this app gives a role, group or user of the same name, unless their stack's \`env\` names another account. Grant some consumers to another \`ManagedPolicy\`, and attach it to the operator.`,
      },
    ]
  }

  #outputWarnings(): Warning[] {
    const exporters = this.#targets([...this.#arns]).flatMap((target) =>
      exportingStacks(target, this.#resource),
    )
    return [...new Set(exporters)]
      .filter((stack) => outputsOf(stack).length > MAX_OUTPUTS)
      .map((stack) => ({
        id: 'operatorOutputs',
        text: `The stack '${stack.node.path}' has ${outputsOf(stack).length} outputs, and the deployment fails above ${MAX_OUTPUTS}. This policy needs one for each resource that it names there. Remove some of that stack's own outputs, or grant to a \`ManagedPolicy\` inside it. See docs/security.md#operators-of-many-consumers.`,
      }))
  }
}
