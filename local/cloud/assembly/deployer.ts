import { LocalCloudError } from '../core/errors.js'
import { Shutdown } from '../core/shutdown.js'
import type { StackDefinition } from './cloud-assembly.js'
import {
  type Deployment,
  type DeploymentTarget,
  type ResourceChange,
  UnsupportedTypes,
} from './deployment.js'
import type { PhysicalResource } from './physical-resource.js'
import { StackOperation } from './stack-operation.js'

/** Creates, updates and deletes the stacks of a local cloud. Calls run one after the other. */
export class Deployer {
  readonly #target: DeploymentTarget
  readonly #running = new Set<PhysicalResource>()
  readonly #stopping = new AbortController()
  #latest: Promise<unknown> = Promise.resolve()
  #lastWarning: string | undefined

  constructor(target: DeploymentTarget) {
    this.#target = target
  }

  /**
   * Deploys stacks in the order given. If one fails, it is rolled back, and the stacks before it stay deployed.
   * @param load called when the earlier deployments have ended
   * @throws LocalCloudError naming the resource at fault
   */
  deploy(
    load: () => readonly StackDefinition[] | Promise<readonly StackDefinition[]>,
    onChange?: Deployment['onChange'],
  ): Promise<readonly ResourceChange[]> {
    return this.#enqueue(onChange, async (deployment) => {
      for (const definition of await load()) await new StackOperation(deployment).deploy(definition)
      const warning = deployment.unsupported.warning()
      if (warning !== undefined && warning !== this.#lastWarning) deployment.warn(warning)
      this.#lastWarning = warning
    })
  }

  /** @throws LocalCloudError when there is no such stack, another stack imports from it, or a resource cannot be deleted */
  destroy(
    nameOrId: string,
    onChange?: Deployment['onChange'],
    retain: readonly string[] = [],
  ): Promise<readonly ResourceChange[]> {
    return this.#enqueue(onChange, async (deployment) => {
      const roots = deployment.stacks.roots()
      const stack = deployment.stacks.find(nameOrId)
      if (stack === undefined || !roots.includes(stack)) {
        const names = roots.map(({ definition }) => definition.stackName).join(', ') || 'none'
        throw new LocalCloudError(`There is no stack '${nameOrId}' in the local cloud. It has: ${names}.`)
      }
      await new StackOperation(deployment).destroy(stack, retain)
    })
  }

  /** Abandons the deployment in progress and stops every resource, including the retained ones. */
  async stop(): Promise<void> {
    this.#stopping.abort(new LocalCloudError('The local cloud was stopped.'))
    try {
      // The deployment may be waiting for a function, so that has to stop first.
      await this.#stopResources()
    } finally {
      await this.#latest
      await this.#stopResources()
    }
  }

  #stopResources(): Promise<void> {
    const shutdown = new Shutdown()
    for (const { provisioned } of this.#running) shutdown.add(async () => provisioned.stop?.())
    this.#running.clear()
    return shutdown.run()
  }

  #enqueue(
    onChange: Deployment['onChange'] | undefined,
    work: (deployment: Deployment) => Promise<void>,
  ): Promise<readonly ResourceChange[]> {
    const done = this.#latest.then(async () => {
      const { signal: stopping } = this.#stopping
      stopping.throwIfAborted()
      const changes: ResourceChange[] = []
      await work({
        ...this.#target,
        running: this.#running,
        stopping,
        unsupported: new UnsupportedTypes(),
        onChange: (change) => {
          changes.push(change)
          return onChange?.(change)
        },
      })
      return changes
    })
    this.#latest = done.catch(() => undefined)
    return done
  }
}
