import { inlineCommand } from '../../printed-command.js'
import { plural } from '../../text.js'
import type { Deployment } from '../deployment/deployment.js'
import { inspect } from './contents.js'
import { findLeftovers } from './find-leftovers.js'
import { isRecoverable } from './leftover.js'

/**
 * Says in a few words what deployments of the outbox's stack and its nested stacks have left in former queues, buckets
 * and tables. Undefined if nothing was found. Never throws, because `doctor` says what cannot be read.
 */
export async function leftBehindText(deployment: Deployment, now: number): Promise<string | undefined> {
  const { clients, outbox } = deployment
  const search = { deployment, now, routes: [], consumers: [], options: {}, pageLimit: 'glance' } as const
  const { leftovers = [] } = (await findLeftovers(search).catch(() => undefined)) ?? {}
  const counts: number[] = []
  for (const leftover of leftovers.filter((one) => isRecoverable(one) && one.kind !== 'source')) {
    const contents = await inspect(clients, outbox, leftover, now).catch(() => undefined)
    if (typeof contents === 'object' && contents.count) counts.push(contents.count)
  }
  if (counts.length === 0) return undefined
  const total = counts.reduce((sum, count) => sum + count)
  return `${plural(total, 'event')} in ${plural(counts.length, 'place')} that nothing reads. Run ${inlineCommand('doctor')}`
}
