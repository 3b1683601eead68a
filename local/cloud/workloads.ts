// A workload is a Lambda function, a web function or an ECS container. The user's own process can take its place, given
// its variables and the keys of its role. That also works for a workload that the local cloud skips, because its
// properties are resolved.

import { LocalCloudError } from './core/errors.js'
import { asRecord, type JsonRecord, recordsIn } from './core/json.js'
import type { Caller } from './core/service.js'
import type { DeployedStack, PhysicalResource } from './deployment/assembly/deployed-stack.js'
import { pathOf, TASK_DEFINITION, WEB_FUNCTION_REVISION } from './deployment/assembly/run-or-skip.js'
import { bySimilarity } from './deployment/assembly/similar-names.js'
import { sdkVariables } from './gateway/sdk-variables.js'
import type { RunningCloud } from './start-local-cloud.js'

interface Workload {
  readonly path: string
  readonly kind: 'function' | 'web function' | 'container'
  readonly caller: Caller
  readonly variables: JsonRecord
  /** The names of the secrets and environment files that ECS would load. Only AWS has their values. */
  readonly leftOut: readonly string[]
}

export interface WorkloadEnvironment extends Pick<Workload, 'leftOut'> {
  readonly variables: Record<string, string>
}

/** @throws LocalCloudError with the candidates, when no function or container has that path */
export function findWorkloadEnvironment(
  path: string,
  { stacks, keys, endpoint, region, standIns, imported }: RunningCloud,
): WorkloadEnvironment {
  const workloads = stacks
    .all()
    .flatMap((stack) => [...stack.physical.values()].flatMap((resource) => workloadsOf(stack, resource)))
  const workload = workloads.find((one) => one.path === path)
  if (workload === undefined) {
    const candidates = bySimilarity(
      workloads.map((one) => one.path),
      String(path),
    )
    throw new LocalCloudError(
      `There is no function or ECS container '${path}' in the local cloud. It has: ${candidates.join(', ') || 'none'}.`,
    )
  }
  if (workload.kind !== 'function') standIns.listContainers()
  const declared = Object.entries(workload.variables)
    // Libraries take these to mean that they run in Lambda.
    .filter(([name]) => !name.startsWith('AWS_LAMBDA_'))
    .map(([name, value]) => [name, imported.localVariable(String(value))])
  return {
    variables: {
      ...Object.fromEntries(declared),
      ...sdkVariables(endpoint, region, keys.of(workload.caller)),
    },
    leftOut: workload.leftOut,
  }
}

function workloadsOf(stack: DeployedStack, resource: PhysicalResource): readonly Workload[] {
  const { type, logicalId, properties } = resource.request
  const path = pathOf({ ...resource, stack })
  const callerWith = (role: unknown): Caller => ({
    kind: 'function',
    name: logicalId,
    roleArn: String(role ?? ''),
  })
  if (type === TASK_DEFINITION)
    return recordsIn(properties['ContainerDefinitions']).map((container) => ({
      path: `${path}/${container['Name']}`,
      kind: 'container',
      caller: callerWith(properties['TaskRoleArn']),
      variables: Object.fromEntries(
        recordsIn(container['Environment']).map(({ Name, Value }) => [Name, Value ?? '']),
      ),
      leftOut: [
        ...recordsIn(container['Secrets']).map(({ Name }) => String(Name)),
        ...recordsIn(container['EnvironmentFiles']).map(({ Value }) => String(Value)),
      ],
    }))
  // A function has no properties if they could not be resolved. Its variables are then unknown.
  if (Object.keys(properties).length === 0) return []
  if (type === WEB_FUNCTION_REVISION) {
    const { ExecutionRoleArn: role, EnvironmentVariables: variables } = asRecord(properties['ServiceConfig'])
    return [
      {
        // The CDK puts the revision inside the web function's construct.
        path: path.replace(/\/Revision$/, ''),
        kind: 'web function',
        caller: callerWith(role),
        variables: asRecord(variables),
        leftOut: [],
      },
    ]
  }
  if (type !== 'AWS::Lambda::Function') return []
  return [
    {
      path,
      kind: 'function',
      caller: { ...callerWith(properties['Role']), sourceArn: resource.provisioned.attributes['Arn'] },
      variables: asRecord(asRecord(properties['Environment'])['Variables']),
      leftOut: [],
    },
  ]
}
