import type { LocalCloud } from 'serverless-outbox/local'
import { systemClock } from '../../lib/util/clock.js'
import { type CommandResult, runAndCapture, runCommand } from '../../scripts/demo/operator.js'

/**
 * Runs an `outbox` command in the cloud's time. While the command waits, that time passes.
 * @param command gets the flags that choose the outbox, unless it starts with `outbox`, as a printed command does
 * @param meanwhile called at the start of each wait
 */
export async function runOutbox(
  cloud: LocalCloud,
  command: string,
  meanwhile?: () => Promise<unknown>,
): Promise<CommandResult> {
  const { clock } = cloud
  const real = { ...systemClock }
  let waited: Promise<void> = Promise.resolve()
  // A command can wait for several things at once. Those waits overlap, and don't add up.
  const sleep = (milliseconds: number): Promise<void> => {
    const end = clock.now() + milliseconds
    waited = waited.then(async () => {
      await meanwhile?.()
      await clock.advance(Math.max(0, end - clock.now()))
    })
    return waited
  }
  Object.assign(systemClock, { now: clock.now, sleep })
  try {
    // The command that printed this one has left its credentials in the environment.
    if (command.startsWith('outbox ')) return await runAndCapture(command.split(' ').slice(1))
    return await runCommand(cloud, 'Chaos', command.replace(' --stack Chaos', '').split(' '))
  } finally {
    Object.assign(systemClock, real)
  }
}
