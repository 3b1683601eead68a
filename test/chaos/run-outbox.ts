import type { LocalCloud } from 'serverless-outbox/local'
import { run } from '../../cli/commands/run.js'
import { systemClock } from '../../lib/util/clock.js'
import { runCommand } from '../../scripts/demo/operator.js'

/**
 * Runs an `outbox` command in the cloud's time. While the command waits, that time passes.
 * @param command gets the flags that choose the outbox, unless it starts with `outbox`, as a printed command does
 * @param meanwhile called at the start of each wait
 */
export async function runOutbox(
  cloud: LocalCloud,
  command: string,
  meanwhile?: () => Promise<unknown>,
): ReturnType<typeof runCommand> {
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
    if (command.startsWith('outbox ')) return await runAsPrinted(command)
    return await runCommand(cloud, 'Chaos', command.replace(' --stack Chaos', '').split(' '))
  } finally {
    Object.assign(systemClock, real)
  }
}

/** The command that printed this one has left its credentials in the environment. */
async function runAsPrinted(command: string): ReturnType<typeof runCommand> {
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  return { code: await run(command.split(' ').slice(1), { out: print, error: print }), lines }
}
