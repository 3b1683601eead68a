// `npm run dev` starts a shell, which starts the server, and a signal to npm alone can leave that server running. So a
// command gets a process group of its own, and signals go to the whole group. Windows has no such groups. There,
// `taskkill` ends the tree of processes.

import { type ChildProcess, execFile, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { spawn } from 'cross-spawn'
import { CliError } from '../errors.js'
import { isAlive } from '../running-cloud.js'
import { shellWord } from '../text.js'

/** How long the processes get to exit after each signal. */
const GRACE_MS = 5_000
const POLL_INTERVAL_MS = 20

/** A shell reports a process that a signal ended as this number plus the signal's. */
const SIGNAL_EXIT_BASE = 128

/** A command, and the processes that it starts. */
export interface ProcessGroup {
  /** The command's exit code. On Windows, it rejects if the program does not exist. */
  readonly exitCode: Promise<number>
  /** Sends SIGTERM, and SIGKILL to what is left after the grace period. Also call it if the command has exited. */
  readonly stop: (graceMs?: number) => Promise<void>
}

/** @throws CliError if the program cannot be started */
export async function startProcessGroup(
  [program = '', ...args]: readonly string[],
  options: Pick<SpawnOptions, 'env' | 'stdio'>,
): Promise<ProcessGroup> {
  const isWindows = process.platform === 'win32'
  const child = spawn(program, args, { ...options, detached: !isWindows })
  const exitCode = once(child, 'exit').then(
    ([code, signal]): number => code ?? SIGNAL_EXIT_BASE + constants.signals[signal as NodeJS.Signals],
    (error: NodeJS.ErrnoException) => Promise.reject(startError(program, error)),
  )
  const { pid } = child
  // Without an ID, the start has failed.
  if (pid === undefined) throw await exitCode.catch((error: unknown) => error)
  if (isWindows) return { exitCode, stop: () => killTree(child) }
  const watchdog = startWatchdog(pid)
  return {
    exitCode,
    stop: async (graceMs = GRACE_MS) => {
      if (!(await signalAndWait(pid, 'SIGTERM', graceMs))) await signalAndWait(pid, 'SIGKILL', GRACE_MS)
      watchdog.kill('SIGKILL')
    },
  }
}

function startError(program: string, { code, message }: NodeJS.ErrnoException): CliError {
  const reasons: Readonly<Record<string, string>> = {
    ENOENT: 'there is no such program. After --, give a program and its arguments as separate words',
    EACCES: 'it is not executable. Put the program that runs it first, such as node',
  }
  return new CliError(`Could not start ${shellWord(program)}: ${reasons[code ?? ''] ?? message}.`)
}

/**
 * Kills the group when our end of a pipe closes. The system closes it however this process exits, so a second Ctrl-C, a
 * closed terminal or a crash leaves no server behind.
 */
function startWatchdog(groupId: number): ChildProcess {
  return spawn('/bin/sh', ['-c', 'read -r line; kill -9 "-$0"', String(groupId)], {
    env: {},
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
}

/** @returns whether all processes of the group have exited in time */
async function signalAndWait(groupId: number, signal: NodeJS.Signals, timeoutMs: number): Promise<boolean> {
  try {
    process.kill(-groupId, signal)
  } catch {
    // They have already exited.
    return true
  }
  const deadline = performance.now() + timeoutMs
  while (isAlive(-groupId)) {
    if (performance.now() >= deadline) return false
    await pause(POLL_INTERVAL_MS)
  }
  return true
}

async function killTree({ pid, exitCode, signalCode }: ChildProcess): Promise<void> {
  // After the exit, the ID may belong to another process.
  if (exitCode !== null || signalCode !== null) return
  await new Promise((resolve) => execFile('taskkill', ['/pid', String(pid), '/t', '/f'], resolve))
}
