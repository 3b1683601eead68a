// The two things that a pause switches off: an event source mapping, and a schedule.

import { UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { GetScheduleCommand, type ScheduleSummary, UpdateScheduleCommand } from '@aws-sdk/client-scheduler'
import { errorName, isNotFound } from '../../../lib/errors.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { type MappingFilter, readMapping } from '../shared/aws/mappings.js'

export type Goal = 'paused' | 'running'
export type SwitchState = Goal | 'changing' | 'absent'

/** What starts one function. */
export interface Switch {
  readonly name: 'relay' | 'sweeper' | 'consumer'
  readonly kind: 'mapping' | 'schedule'
  /** The mapping's UUID, or the schedule's name. */
  readonly id: string
  readonly functionName: string | undefined
  /** @throws the SDK's error */
  readonly read: () => Promise<SwitchState>
  /**
   * Asks for the change, which can take effect later.
   *
   * @returns false if another change is under way
   * @throws the SDK's error
   */
  readonly turn: (goal: Goal) => Promise<boolean>
}

/** https://docs.aws.amazon.com/lambda/latest/api/API_UpdateEventSourceMapping.html */
export function mappingSwitch(
  clients: AwsClients,
  part: Pick<Switch, 'name' | 'id' | 'functionName'>,
  filter: MappingFilter,
): Switch {
  const UUID = part.id
  return {
    ...part,
    kind: 'mapping',
    read: async () => {
      const mapping = await readMapping(clients, UUID, filter)
      if (mapping === undefined) return 'absent'
      if (mapping.State === 'Enabled') return 'running'
      return mapping.State === 'Disabled' ? 'paused' : 'changing'
    },
    turn: (goal) =>
      clients.lambda
        .send(new UpdateEventSourceMappingCommand({ UUID, Enabled: goal === 'running' }))
        .then(() => true, busy),
  }
}

/** https://docs.aws.amazon.com/scheduler/latest/APIReference/API_UpdateSchedule.html */
export function sweeperSwitch(
  { scheduler }: Pick<AwsClients, 'scheduler'>,
  { Name = '', GroupName }: ScheduleSummary,
  functionName: string | undefined,
): Switch {
  const get = () => scheduler.send(new GetScheduleCommand({ Name, GroupName }))
  return {
    name: 'sweeper',
    kind: 'schedule',
    id: Name,
    functionName,
    read: () => get().then(({ State }) => (State === 'DISABLED' ? 'paused' : 'running'), absent),
    turn: async (goal) => {
      // An update resets every setting that it leaves out. The SDK drops the fields that it cannot set.
      const schedule = await get()
      const { ScheduleExpression, FlexibleTimeWindow, Target } = schedule
      const State = goal === 'running' ? 'ENABLED' : 'DISABLED'
      return scheduler
        .send(
          new UpdateScheduleCommand({
            ...schedule,
            Name,
            ScheduleExpression,
            FlexibleTimeWindow,
            Target,
            State,
          }),
        )
        .then(() => true, busy)
    },
  }
}

function absent(error: unknown): 'absent' {
  if (isNotFound(error)) return 'absent'
  throw error
}

function busy(error: unknown): false {
  if (/^(ResourceInUse|ResourceConflict|Conflict)Exception$/.test(errorName(error))) return false
  throw error
}
