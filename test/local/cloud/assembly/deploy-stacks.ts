import { readCloudAssembly, stackDefinition } from '../../../../local/cloud/assembly/cloud-assembly.js'
import { type RunningStack, StackRegistry } from '../../../../local/cloud/assembly/deployed-stack.js'
import { Deployer } from '../../../../local/cloud/assembly/deployer.js'
import type {
  CustomResourceToProvision,
  DeploymentTarget,
} from '../../../../local/cloud/assembly/deployment.js'
import { selectStacks } from '../../../../local/cloud/assembly/select-stacks.js'
import { NotEmulated } from '../../../../local/cloud/core/errors.js'
import type { ResourceProvider, ResourceToProvision } from '../../../../local/cloud/core/resource-provider.js'
import { type StandIn, StandIns } from '../../../../local/cloud/stand-ins/stand-ins.js'
import { type AssemblyContent, writeAssembly } from '../../../support/local/write-assembly.js'

export interface Deployed {
  readonly stacks: readonly RunningStack[]
  /** In the order in which they were made. */
  readonly made: readonly ResourceToProvision[]
  readonly warnings: readonly string[]
  readonly registry: StackRegistry
  readonly standIns: readonly StandIn[]
}

export const NO_IMPORTS: DeploymentTarget['imported'] = {
  describeTable: async () => {},
  prepare: async ({ properties }) => properties,
  takeOver: () => undefined,
  createRest: async () => {},
}

/**
 * Deploys with providers that only note what they are asked for: `Test::Thing`, and one for custom resources,
 * which skips what has a property `broken`.
 */
export async function deploy(
  fixture: AssemblyContent,
  chosen?: readonly string[],
  given?: Record<string, string>,
): Promise<Deployed> {
  const assembly = await writeAssembly(fixture)
  try {
    const made: ResourceToProvision[] = []
    const provider = (type: string): ResourceProvider => ({
      type,
      provision: async (resource) => {
        if (resource.properties['fail'] !== undefined)
          throw new Error(
            `it is ${resource.properties['fail'] === true ? 'broken' : resource.properties['fail']}`,
          )
        made.push(resource)
        return { ref: `ref-${resource.logicalId}`, attributes: { Arn: `arn-${resource.logicalId}` } }
      },
    })
    const providers = [provider('Test::Thing')]
    const standIns = new StandIns(given)
    const warnings: string[] = []
    const registry = new StackRegistry()
    const ssmParameters = new Map([['/shop/size', 'large']])
    let now = 1000
    const deployer = new Deployer({
      region: 'eu-west-1',
      accountId: '123456789012',
      clock: {
        now: () => {
          now += 1
          return now
        },
      },
      stacks: registry,
      ssmParameters,
      standIns,
      imported: NO_IMPORTS,
      customResources: {
        provision: async (resource: CustomResourceToProvision) => {
          if (resource.properties['broken'] !== undefined) throw new NotEmulated('it is broken')
          made.push(resource)
          return { ref: resource.stackId, attributes: { Arn: 'custom-arn' } }
        },
      },
      providers: new Map(providers.map((each) => [each.type, each])),
      warn: (message) => warnings.push(message),
    })
    const read = await readCloudAssembly(assembly.directory)
    await deployer.deploy(() => selectStacks(read, chosen).map((stack) => stackDefinition(stack, read)))
    return { stacks: registry.running(), made, warnings, registry, standIns: standIns.list() }
  } finally {
    await assembly.remove()
  }
}

export const one = (template: unknown): AssemblyContent => ({ stacks: { Shop: { template } } })
export const thing = (properties: unknown = {}, more: object = {}): unknown => ({
  Type: 'Test::Thing',
  Properties: properties,
  ...more,
})
export const idsOf = (made: readonly ResourceToProvision[]): readonly string[] =>
  made.map(({ logicalId }) => logicalId)
