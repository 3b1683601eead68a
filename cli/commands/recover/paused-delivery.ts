// A worker that has read a row marks it as published even if the row has changed since. So the source of a row that is
// due may be changed only while no worker can run.

import type { Clock } from '../../../lib/util/clock.js'
import { CliError, isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { listMappings } from '../shared/aws/mappings.js'
import { findSweepSchedule } from '../shared/aws/sweep-schedule.js'
import type { Deployment } from '../shared/deployment/deployment.js'

/** A sweep can wait for a minute in the scheduler, and for another in Lambda. Milliseconds. */
const LATEST_START = 120_000
/** Milliseconds. */
const STEP = 1_000

/** @throws CliError if delivery has not stayed paused, the SDK's error */
export type AssertPaused = () => Promise<void>

/**
 * Waits until the last invocations from before the pause have ended.
 *
 * @returns undefined if delivery is not paused, or the role cannot tell
 * @throws the SDK's error
 */
export async function waitForWorkers(
  deployment: Deployment,
  clock: Clock,
  { note, isInterrupted }: Pick<Feedback, 'note' | 'isInterrupted'>,
): Promise<AssertPaused | undefined> {
  try {
    const start = clock.now()
    const since = await pausedSince(deployment, start)
    if (since === undefined) return undefined
    const { relay, sweeper } = await deployment.functions()
    if (relay?.Timeout === undefined || sweeper?.Timeout === undefined) return undefined
    const longest = Math.max(relay.Timeout * 1_000, LATEST_START + sweeper.Timeout * 1_000)
    const wait = longest - Math.max(0, start - since)
    if (wait > 0) note(`Waiting ${Math.ceil(wait / 1_000)} s for invocations that began before the pause`)
    for (let waited = 0; waited < wait; waited += STEP) {
      if (isInterrupted()) return undefined
      await clock.sleep(STEP)
    }
    return async () => {
      if ((await pausedSince(deployment, start)) !== since)
        throw new CliError(
          `The pause ended meanwhile, so events may have gone out under the former source. Run the command again, and then ${inlineCommand(`verify --resend --since ${new Date(Math.min(since, start)).toISOString()}`)}`,
        )
    }
  } catch (error) {
    if (!isDenied(error)) throw error
    return undefined
  }
}

/** When the last of the relay's mappings and the sweeper's schedule was disabled. Undefined unless all are. */
async function pausedSince(
  { clients, outbox, stack }: Deployment,
  ifUnknown: number,
): Promise<number | undefined> {
  const schedule = await findSweepSchedule(clients, outbox, stack)
  if (schedule?.State !== 'DISABLED' || outbox.relayFunctionName === undefined) return undefined
  const mappings = await listMappings(clients, { FunctionName: outbox.relayFunctionName })
  if (mappings.length === 0 || mappings.some(({ State }) => State !== 'Disabled')) return undefined
  const times = [schedule.LastModificationDate, ...mappings.map(({ LastModified }) => LastModified)]
  return Math.max(...times.map((time) => time?.getTime() ?? ifUnknown))
}
