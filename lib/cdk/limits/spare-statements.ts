// Statements that the commands can do without. The CDK cannot take a statement out of a policy again, and only synth
// knows whether there is room. So these render as nothing if they are left out.

import { type IPrincipal, PolicyStatement, type PolicyStatementProps } from 'aws-cdk-lib/aws-iam'

/** The CDK cannot split one statement among a role's policies, so it must stay small. */
const MAX_ARNS = 8

/** The spare statements of one policy. Each has an ID, because the CDK would merge one without it into the others. */
export class SpareStatements {
  readonly #all: { readonly rights: string; readonly statement: PolicyStatement }[] = []
  readonly #isLeftOut: (id: string) => boolean

  constructor(isLeftOut: (id: string) => boolean) {
    this.#isLeftOut = isLeftOut
  }

  get ids(): string[] {
    return this.#all.flatMap(({ statement }) => statement.sid ?? [])
  }

  /** Adding the same twice changes nothing. */
  add(principal: IPrincipal, { actions, resources: arns = [], conditions }: PolicyStatementProps): void {
    const rights = JSON.stringify([actions, conditions])
    const same = this.#all.filter((one) => one.rights === rights).map(({ statement }) => statement)
    const resources = arns.filter((arn) => !same.some((one) => one.resources.includes(arn)))
    const open = same.find((one) => !one.frozen && one.resources.length < MAX_ARNS)
    open?.addResources(...resources)
    if (open !== undefined || resources.length === 0) return
    const sid = `OutboxSpare${this.#all.length}`
    const statement = new SpareStatement({ sid, actions, resources, conditions }, () => this.#isLeftOut(sid))
    this.#all.push({ rights, statement })
    principal.addToPrincipalPolicy(statement)
  }
}

class SpareStatement extends PolicyStatement {
  readonly #isLeftOut: () => boolean

  constructor(props: PolicyStatementProps, isLeftOut: () => boolean) {
    super(props)
    this.#isLeftOut = isLeftOut
  }

  override toStatementJson(): unknown {
    return this.#isLeftOut() ? undefined : super.toStatementJson()
  }

  /** The CDK copies every statement when it minimises a policy. */
  override copy(overrides?: PolicyStatementProps): PolicyStatement {
    const { sid, actions, resources, conditions, principals } = super.copy(overrides)
    return new SpareStatement({ sid, actions, resources, conditions, principals }, this.#isLeftOut)
  }
}
