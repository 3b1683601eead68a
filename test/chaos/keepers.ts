import { GetScheduleCommand, SchedulerClient } from '@aws-sdk/client-scheduler'
import type { LocalCloud } from 'serverless-outbox/local'
import type { SharedKeeperInput } from '../../lib/environment.js'

/** A function that keeps dead letters: one consumer's own, or the one that the others share. */
export interface Keeper {
  /** The function's construct path. */
  readonly path: string
  /** What its schedule invokes it with. */
  readonly event: Partial<SharedKeeperInput>
}

const SCHEDULE = /Schedule\/Resource$/

/** The keepers that are deployed now. */
export async function readKeepers(cloud: LocalCloud): Promise<Keeper[]> {
  const client = new SchedulerClient(cloud.clientConfig)
  const keepers: Keeper[] = []
  try {
    for (const { ref, constructPath = '' } of cloud.resources('AWS::Scheduler::Schedule')) {
      const path = constructPath.replace(SCHEDULE, '')
      if (!path.endsWith('/Keeper')) continue
      const { Target } = await client.send(new GetScheduleCommand({ Name: ref }))
      keepers.push({ path, event: JSON.parse(Target?.Input ?? '{}') })
    }
  } finally {
    client.destroy()
  }
  if (keepers.length === 0) throw new Error('The stack has no keeper')
  return keepers
}
