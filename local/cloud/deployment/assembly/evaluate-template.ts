import { LocalCloudError, NotEmulated } from '../../core/errors.js'
import { asRecord, isRecord, type JsonRecord, recordsIn } from '../../core/json.js'
import { withLocalApiUrls } from '../../services/api-gateway/api-url.js'
import type { ProvisionedResource } from '../../services/resource-provider.js'
import { madeUpName, madeUpValue } from '../stand-ins/made-up-values.js'
import type { StackDefinition, TemplateResource } from './cloud-assembly.js'
import type { StackOutput } from './deployed-stack.js'
import type { Deployment } from './deployment.js'
import { referencedIds, resolveValue } from './resolve.js'
import { conditionsOf, resourcesInOrder } from './resource-order.js'
import { serviceOfArn } from './service-of-arn.js'
import { resolveDynamicReferences } from './ssm-parameters.js'
import {
  declaredParameters,
  parameterValues,
  type StackScope,
  type StandInFor,
  scopeFor,
} from './stack-scope.js'

/** In any resource's metadata: a list of the imported tables whose keys the app knows. */
const IMPORTED_TABLES = 'local:imported-tables'

/** What needs a value. That decides whether the value's stand-ins are listed. */
type NeededBy = 'running' | 'container' | 'skipped'

/** Works out the values of a template while its resources are deployed one by one. */
export class TemplateEvaluation {
  /** The values of the declared parameters, as text. */
  readonly parameters: Readonly<Record<string, string>>
  /** The exports that it has read so far. */
  readonly imports: Set<string> = new Set()
  readonly #definition: StackDefinition
  readonly #deployment: Deployment
  readonly #scope: Omit<StackScope, 'standIn'>
  readonly #deployed = new Map<string, ProvisionedResource>()
  readonly #undescribedTables: Set<JsonRecord>

  constructor(definition: StackDefinition, stackId: string, deployment: Deployment) {
    const { stackName, template, parameters: given, nestedPath } = definition
    const { region, accountId, stacks, ssmParameters } = deployment
    this.#definition = definition
    this.#deployment = deployment
    const parameters = parameterValues(
      template,
      given,
      { region, accountId, stackName, stackId },
      // A nested stack gets its parameters from its parent, so a missing one is a fault.
      { ssmParameters, standIn: this.#standIn('running'), isNested: nestedPath !== undefined },
    )
    this.parameters = declaredParameters(template, parameters)
    this.#scope = {
      template,
      parameters,
      condition: conditionsOf(template, parameters),
      importValue: (name) => {
        const value = stacks.exported(name)
        if (value !== undefined) this.imports.add(name)
        return value
      },
      stacks,
      resources: this.#deployed,
    }
    this.#undescribedTables = new Set(
      this.resources().flatMap(([, { Metadata: metadata }]) => recordsIn(metadata?.[IMPORTED_TABLES])),
    )
  }

  /** The resources in dependency order. Report each to `add` before asking for the properties of the next. */
  resources(): readonly (readonly [logicalId: string, declaration: TemplateResource])[] {
    return resourcesInOrder(this.#scope.template, this.#scope.condition)
  }

  add(logicalId: string, resource: ProvisionedResource): void {
    this.#deployed.set(logicalId, resource)
  }

  /** The descriptions of imported tables. Each is returned once, as soon as all that it refers to exists. */
  importedTables(): readonly JsonRecord[] {
    const { condition, parameters } = this.#scope
    const ready = [...this.#undescribedTables].filter((table) =>
      [...referencedIds(table, condition)].every((id) => parameters.has(id) || this.#deployed.has(id)),
    )
    for (const table of ready) this.#undescribedTables.delete(table)
    return recordsIn(this.#resolve(ready, `The metadata ${IMPORTED_TABLES}`, 'running'))
  }

  /** @param runs if false, the stand-ins that the properties need are not listed, because their values have no effect */
  properties(
    logicalId: string,
    { Type: type, Properties: declared }: TemplateResource,
    runs: boolean,
  ): JsonRecord {
    const consumer = `${type} '${logicalId}'`
    const properties = this.#resolve(declared ?? {}, consumer, runs ? 'running' : 'skipped')
    if (isRecord(properties)) return properties
    throw new LocalCloudError(`Expected the properties of ${consumer} to be an object.`)
  }

  /** Lets the user set the stand-ins in the variables of an ECS task definition or a web function, for `outbox local --as`. */
  addContainerStandIns(logicalId: string, { Type: type, Properties: declared }: TemplateResource): void {
    const { ContainerDefinitions: containers, ServiceConfig: webFunction } = asRecord(declared)
    const environments = [
      ...recordsIn(containers).map((container) => container['Environment']),
      asRecord(webFunction)['EnvironmentVariables'],
    ]
    for (const variables of environments)
      this.#resolve(variables ?? [], `${type} '${logicalId}'`, 'container')
  }

  /** The outputs whose condition holds, in the template's order. */
  outputs(): readonly StackOutput[] {
    const outputs: StackOutput[] = []
    for (const [key, output] of Object.entries(this.#scope.template.Outputs ?? {})) {
      if (output.Condition !== undefined && !this.#scope.condition(output.Condition)) continue
      const consumer = `Output '${key}' of stack ${this.#definition.stackName}`
      const exported = output.Export?.Name
      try {
        const resolved = this.#resolve(output.Value, consumer, 'running', false)
        outputs.push({
          key,
          resolved,
          value: typeof resolved === 'string' ? resolved : JSON.stringify(resolved),
          ...(output.Description === undefined ? {} : { description: output.Description }),
          ...(exported === undefined
            ? {}
            : { exportName: String(this.#resolve(exported, consumer, 'running')) }),
        })
      } catch (error) {
        if (!(error instanceof NotEmulated)) throw error
        this.#deployment.warn(`${consumer} has no value: ${error.message}.`)
      }
    }
    return outputs
  }

  /** @param withReferences false for an output. It would show a secret, so AWS leaves its dynamic references alone. */
  #resolve(value: unknown, consumer: string, neededBy: NeededBy, withReferences = true): unknown {
    const standIn = this.#standIn(neededBy)
    const resolved = withLocalApiUrls(resolveValue(value, scopeFor({ ...this.#scope, standIn }, consumer)))
    return withReferences
      ? resolveDynamicReferences(resolved, this.#deployment.ssmParameters, standIn)
      : resolved
  }

  #standIn(neededBy: NeededBy): StandInFor {
    const { standIns } = this.#deployment
    return (name, { madeUp, expression } = {}) => {
      const label = name.replace(/^\w+:/, '')
      const service =
        expression === undefined ? undefined : serviceOfArn(this.#definition.template, expression)
      const value = madeUp ?? madeUpValue(label, madeUpName(label), this.#deployment, service)
      if (neededBy === 'running') return standIns.use(name, value)
      if (neededBy === 'container') standIns.addForContainer(name, value)
      return standIns.given(name) ?? value
    }
  }
}
