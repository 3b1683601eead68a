import { deepStrictEqual } from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { copyIntoApp, type Trial } from './trial.js'

/** What app/faulty-server.mjs gets, in order. */
export const SERVER_WARNINGS: readonly string[] = [
  'OUTBOX_CALL_IN_TRANSACTION',
  'OUTBOX_UNGUARDED_READ',
  'HINT_READ_AFTER_WRITE',
  'OUTBOX_EARLY_RESPONSE',
]

/** The codes of the `OutboxWarning`s in a process's output. */
export function printedWarnings(output: string): string[] {
  return output.match(/(?<=\[)\w+(?=\] OutboxWarning)/g) ?? []
}

/** Runs a server with mistakes under `outbox local --as … --check-calls`, and expects each warning once. */
export async function checkFaultyServer(trial: Trial): Promise<string> {
  const server = await copyIntoApp(trial, 'faulty-server.mjs')
  const program = join(trial.folder, 'node_modules/.bin/outbox')
  const flags = ['--no-console', '--as', 'Trial/Handler', '--check-calls']
  const { stderr } = await promisify(execFile)(
    process.execPath,
    [program, 'local', ...flags, '--', 'node', server],
    {
      cwd: trial.folder,
      env: { ...process.env, NODE_OPTIONS: '' },
    },
  )
  deepStrictEqual(printedWarnings(stderr), SERVER_WARNINGS)
  return `a server under --check-calls gets ${SERVER_WARNINGS.join(', ')}`
}
