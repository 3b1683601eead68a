import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalCloud } from 'serverless-outbox/local'
import { simulatedAuthoriser } from '../../local/cloud/iam/simulator/simulated-authoriser.js'
import type { OutboxOutputs } from '../demo/operator.js'
import { type ChaosStack, synthChaosStack } from './chaos-stack.js'

/** The stack in the local cloud. */
export interface ChaosCloud {
  readonly cloud: LocalCloud
  readonly outputs: OutboxOutputs
  readonly stop: () => Promise<void>
}

/** @param seed also seeds the local cloud's random decisions */
export async function startChaosCloud(seed: number, stack: ChaosStack): Promise<ChaosCloud> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-chaos-'))
  const remove = (): Promise<void> => rm(folder, { recursive: true })
  try {
    const assembly = await synthChaosStack(folder, stack)
    const cloud = await LocalCloud.start({ assembly, seed, authoriser: simulatedAuthoriser() })
    return {
      cloud,
      // CloudFormation outputs are untyped strings. The stack defines which names exist.
      outputs: cloud.outputs['Chaos'] as unknown as OutboxOutputs,
      stop: async () => {
        try {
          await cloud.stop()
        } finally {
          await remove()
        }
      },
    }
  } catch (error) {
    await remove()
    throw error
  }
}
