import {
  GetScheduleCommand,
  SchedulerClient,
  UpdateScheduleCommand,
  type UpdateScheduleInput,
} from '@aws-sdk/client-scheduler'
import type { LocalCloud } from 'serverless-outbox/local'
import { disposable } from '../../cli/commands/shared/aws/disposable.js'
import type { BrokenEvent } from './dead-letter-stage.js'
import { type HandlerStage, showCommand } from './handler-stage.js'

/** One sweep is enough, unless there are thousands of orders. */
const MAX_SWEEPS = 20

/**
 * Lets the retention end, and shows that the repaired event has moved to the archive. This must be the last stage, because
 * it leaves the schedules disabled.
 * @throws Error if the event is still in the table, or the archive does not have it unchanged
 */
export async function runArchive(stage: HandlerStage, event: BrokenEvent): Promise<void> {
  const { cloud, progress } = stage
  const row = await event.readRow()
  if (row === undefined) throw new Error('Expected the table to keep the repaired event for a week')
  const eventId = String(row['sk'])

  progress.print(
    'Eight days pass. The sweeper moves events that were published over a week ago to the archive in S3.',
  )
  await disableSchedules(cloud)
  cloud.clock.jump('8d')
  for (let sweeps = 0; (await event.readRow()) !== undefined; sweeps += 1) {
    if (sweeps === MAX_SWEEPS) throw new Error(`Expected event ${eventId} to have left the table`)
    const sweep = await cloud.invoke('Orders/Outbox/Sweeper', {})
    if (sweep.kind !== 'success') throw new Error(`The sweeper failed: ${sweep.errorMessage}`)
  }

  progress.print('The payment that was entered by hand has left the table, but the archive has it:')
  const text = await showCommand(stage, ['archive', 'cat', '--event', eventId])
  if (!text.includes(JSON.stringify(row['obDetail'])))
    throw new Error(`Expected the archive to have event ${eventId} unchanged`)
}

/** A jump of the clock would otherwise start every run that it passes. */
export async function disableSchedules(cloud: LocalCloud): Promise<void> {
  using scheduler = disposable(new SchedulerClient(cloud.clientConfig))
  for (const { ref: Name } of cloud.resources('AWS::Scheduler::Schedule')) {
    const schedule = (await scheduler.send(new GetScheduleCommand({ Name }))) as UpdateScheduleInput
    await scheduler.send(new UpdateScheduleCommand({ ...schedule, State: 'DISABLED' }))
  }
}
