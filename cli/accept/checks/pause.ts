// What `outbox pause` and `outbox resume` assume about the sweeper's schedule.

import { isDeepStrictEqual } from 'node:util'
import { GetScheduleCommand, SchedulerClient } from '@aws-sdk/client-scheduler'
import { ATTRIBUTE } from '../../../lib/store/layout.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../check.js'
import type { SwitchRequest } from '../probe/protocol.js'
import { poll, shared } from './context.js'
import { reaches, readRow, stuck } from './evidence.js'
import { commit, invoke, orFailure, ProbeFailed } from './probe.js'

const DEPENDENTS = ['cli/commands/pause/switches.ts', 'lib/cdk/grants/pausers.ts', 'docs/cli.md']

/** A sweep can start a minute late, and run for almost another. Seconds. */
const LAST_SWEEP = 120
/** A running schedule would start two sweeps in this time. Seconds. */
const QUIET_TIME = 120

/** Says what went wrong, if anything did. It tries again, because a new policy can apply late. */
async function switchTo(context: CheckContext, goal: SwitchRequest['goal']): Promise<Finding | undefined> {
  const request = { name: context.output('PausedSchedule'), goal }
  const result = await poll(
    context,
    { within: 90, every: 30 },
    () => orFailure(invoke(context, 'Pauser', 'switchSchedule', request)),
    (answer) => answer === true,
  )
  if (result === true) return undefined
  return {
    actual: `the schedule is not ${goal}`,
    detail: result instanceof ProbeFailed ? result.message : undefined,
  }
}

/** Everything that a pause must leave as it is. */
async function readSettings({ client, output }: CheckContext): Promise<Record<string, unknown>> {
  const command = new GetScheduleCommand({ Name: output('PausedSchedule') })
  const schedule = await client(SchedulerClient).send(command)
  return { ...schedule, $metadata: undefined, LastModificationDate: undefined, State: undefined }
}

const pause = shared(async (context) => {
  const before = await readSettings(context)
  return { before, failure: await switchTo(context, 'paused') }
})

export const PAUSE_CHECKS: readonly Check[] = [
  {
    id: 'schedule-pause',
    kind: 'requirement',
    assumption:
      "A role with `grantPause` can stop and start the sweeper's schedule, and no sweep sends an event in between.",
    dependents: DEPENDENTS,
    expected: 'waited, then was sent',
    run: async (context) => {
      const { failure } = await pause(context)
      if (failure !== undefined) return failure
      // Only the sweeper sends a scheduled event.
      const [event] = await commit(context, 'Paused', { aggregateId: 'paused', delaySeconds: LAST_SWEEP })
      await context.clock.sleep((LAST_SWEEP + QUIET_TIME) * 1000)
      if ((await readRow(context, 'Paused', event))?.[ATTRIBUTE.status] !== 'PENDING')
        return stuck(context, 'Paused', event, 'did not wait')
      const notResumed = await switchTo(context, 'running')
      if (notResumed !== undefined) return notResumed
      if (await reaches(context, 'Paused', event, 'PUBLISHED')) return 'waited, then was sent'
      return stuck(context, 'Paused', event, 'waited, but was never sent')
    },
  },
  {
    id: 'schedule-settings',
    kind: 'requirement',
    assumption: "An update that repeats what GetSchedule returned keeps all of the schedule's settings.",
    dependents: DEPENDENTS,
    expected: 'unchanged',
    run: async (context) => {
      const { before, failure } = await pause(context)
      if (failure !== undefined) throw new CannotRun('The schedule was not paused. See schedule-pause.')
      const after = await readSettings(context)
      const changed = Object.keys({ ...before, ...after }).filter(
        (name) => !isDeepStrictEqual(before[name], after[name]),
      )
      if (changed.length === 0) return 'unchanged'
      const detail = changed.map(
        (name) => `${name} was ${JSON.stringify(before[name])}, and is ${JSON.stringify(after[name])}.`,
      )
      return { actual: `changed ${changed.join(', ')}`, detail: detail.join(' ') }
    },
  },
]
