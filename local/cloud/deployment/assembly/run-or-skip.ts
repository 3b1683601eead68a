import { NotEmulated } from '../../core/errors.js'
import { isNameOnly, standInResource } from '../stand-ins/stand-in-resource.js'
import type { TemplateResource } from './cloud-assembly.js'
import type { CustomResourceToProvision, DeployedStack, PhysicalResource } from './deployed-stack.js'
import { type Deployment, providerOf } from './deployment.js'
import type { TemplateEvaluation } from './evaluate-template.js'

const NESTED_STACK = 'AWS::CloudFormation::Stack'
export const TASK_DEFINITION = 'AWS::ECS::TaskDefinition'
export const WEB_FUNCTION_REVISION = 'AWS::Lambda::WebFunctionRevision'

/** A resource as the template declares it. */
export interface Wanted {
  readonly stack: DeployedStack
  readonly declaration: TemplateResource
  readonly request: CustomResourceToProvision
}

export type StandInResource = ReturnType<typeof standInResource>

/** The two things that can become of a resource. */
interface Outcomes {
  /** @throws NotEmulated if the resource cannot run after all */
  readonly run: (wanted: Wanted) => Promise<PhysicalResource>
  readonly standIn: (wanted: Wanted, standIn: StandInResource) => Promise<PhysicalResource>
}

/**
 * Resolves a resource's properties and runs it. If it has no provider, or any step throws `NotEmulated`, it gets a
 * stand-in instead.
 * @param declared its request has no properties yet
 */
export async function runOrSkip(
  declared: Wanted,
  evaluation: TemplateEvaluation,
  deployment: Deployment,
  { run, standIn }: Outcomes,
): Promise<PhysicalResource> {
  let { request } = declared
  const { logicalId, type } = request
  const runs = type === NESTED_STACK || providerOf(type, deployment) !== undefined
  let reason =
    runs || isNameOnly(type) ? undefined : `the local cloud does not run ${whatIsMissing(type, deployment)}`
  for (const table of evaluation.importedTables()) await deployment.imported.describeTable(table)
  try {
    request = { ...request, properties: evaluation.properties(logicalId, declared.declaration, runs) }
    if (runs) {
      request = { ...request, properties: await deployment.imported.prepare(request) }
      return await run({ ...declared, request })
    }
    if (type === TASK_DEFINITION || type === WEB_FUNCTION_REVISION)
      evaluation.addContainerStandIns(logicalId, declared.declaration)
  } catch (error) {
    if (!(error instanceof NotEmulated)) throw error
    if (runs) reason = error.message
  }
  return standIn(
    { ...declared, request },
    standInResource(request, { path: pathOf(declared), reason }, deployment),
  )
}

/** The whole service, or only this type if the service's other types run. */
function whatIsMissing(type: string, { providers }: Deployment): string {
  const service = type.split('::')[1] ?? type
  return [...providers.keys()].some((known) => known.startsWith(`AWS::${service}::`)) ? type : service
}

/** A name that stays the same in every run: the construct path, or else `Stack/LogicalId`. */
export function pathOf({ stack: { definition }, declaration, request }: Wanted): string {
  const path = declaration.Metadata?.['aws:cdk:path']
  if (typeof path === 'string') return path.replace(/(\/(Resource|Default))+$/, '')
  return `${definition.nestedPath ?? definition.stackName}/${request.logicalId}`
}
