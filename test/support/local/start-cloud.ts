import { onTestFinished } from 'vitest'
import type { LocalCloud, LocalCloudOptions } from '../../../local/cloud/index.js'
import { startEnforcedCloud } from '../cloud/enforced-cloud.js'
import { administratorRoles } from './administrator-roles.js'
import { type AssemblyContent, writeAssembly } from './write-assembly.js'

/**
 * Starts a local cloud that enforces IAM, with the given resources in one stack, `Shop`. It stops when the test ends.
 * A function that refers to its role by ARN gets an administrator role.
 */
export async function startCloud(
  resources: Readonly<Record<string, unknown>>,
  more: Omit<AssemblyContent, 'stacks'> &
    Omit<LocalCloudOptions, 'assembly'> & { readonly outputs?: unknown } = {},
): Promise<LocalCloud> {
  const { assets, files, outputs, ...options } = more
  const template = {
    Resources: { ...administratorRoles(resources), ...resources },
    ...(outputs === undefined ? {} : { Outputs: outputs }),
  }
  const assembly = await writeAssembly({
    stacks: { Shop: { template } },
    ...(assets === undefined ? {} : { assets }),
    ...(files === undefined ? {} : { files }),
  })
  try {
    const cloud = await startEnforcedCloud({ assembly: assembly.directory, ...options })
    onTestFinished(async () => {
      await cloud.stop()
      await assembly.remove()
    })
    return cloud
  } catch (error) {
    await assembly.remove()
    throw error
  }
}
