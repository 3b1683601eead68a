import { execFileSync } from 'node:child_process'
import { untilInterrupted } from '../../cli/commands/interrupt.js'
import { goOffline } from '../../scripts/offline/environment.js'
import { chaosCommand } from './command.js'

goOffline()

/** The exit code of a process that was stopped with Ctrl-C. */
const INTERRUPTED = 130

const interrupted = untilInterrupted()
const stopping = new AbortController()
void interrupted.promise.then(() => stopping.abort(new Error('Interrupted')))

process.exitCode = await chaosCommand(
  process.argv.slice(2),
  {
    out: (line) => process.stdout.write(`${line}\n`),
    error: (line) => process.stderr.write(`${line}\n`),
  },
  {
    signal: stopping.signal,
    // The build's stdout is dropped, so that it does not mix with the result.
    prepare: () =>
      execFileSync(process.execPath, ['--import', 'tsx', 'scripts/bundle-handlers.ts'], {
        stdio: ['ignore', 'ignore', 'inherit'],
      }),
  },
).catch((error: unknown) => {
  if (!stopping.signal.aborted) throw error
  return INTERRUPTED
})
interrupted.stop()
