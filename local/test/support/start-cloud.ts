import { onTestFinished } from 'vitest'
import type { LocalCloud, LocalCloudOptions } from '../../cloud/index.js'
import { administratorRoles } from './administrator-roles.js'
import { startEnforcedCloud } from './enforced-cloud.js'
import { type AssemblyContent, writeAssembly } from './write-assembly.js'

type Options = Omit<LocalCloudOptions, 'assembly'>

export interface StacksSetup {
  readonly cloud: LocalCloud
  /** Stops the cloud, and deletes its assembly. */
  readonly stop: () => Promise<void>
}

/** Starts a local cloud that enforces IAM, from hand-written stacks. Use it in `beforeAll` to share a cloud in a file. */
export async function setUpStacks(content: AssemblyContent, options: Options = {}): Promise<StacksSetup> {
  const assembly = await writeAssembly(content)
  try {
    const cloud = await startEnforcedCloud({ assembly: assembly.directory, ...options })
    return {
      cloud,
      stop: async () => {
        await cloud.stop()
        await assembly.remove()
      },
    }
  } catch (error) {
    await assembly.remove()
    throw error
  }
}

/** Like `setUpStacks`, but the cloud stops when the test ends. */
export async function startStacks(content: AssemblyContent, options: Options = {}): Promise<LocalCloud> {
  const { cloud, stop } = await setUpStacks(content, options)
  onTestFinished(stop)
  return cloud
}

/**
 * Starts a local cloud that enforces IAM, with the given resources in one stack, `Shop`. It stops when the test ends.
 * A function that refers to its role by ARN gets an administrator role.
 */
export async function startCloud(
  resources: Readonly<Record<string, unknown>>,
  more: Omit<AssemblyContent, 'stacks'> & Options & { readonly outputs?: unknown } = {},
): Promise<LocalCloud> {
  const { assets, files, outputs, ...options } = more
  const template = {
    Resources: { ...administratorRoles(resources), ...resources },
    ...(outputs === undefined ? {} : { Outputs: outputs }),
  }
  const content = {
    stacks: { Shop: { template } },
    ...(assets === undefined ? {} : { assets }),
    ...(files === undefined ? {} : { files }),
  }
  return startStacks(content, options)
}
