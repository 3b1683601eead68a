import { execFile } from 'node:child_process'
import type { LocalCloud } from 'serverless-outbox/local'
import { run } from '../../../cli/commands/run.js'
import { OFFLINE_VARIABLES } from '../../../scripts/offline/environment.js'

export interface CliResult {
  readonly code: number
  readonly out: string
  readonly error: string
}

/** The developer's credentials, Region and outbox must not reach the program. */
const INHERITED_SETTINGS = /^(AWS_|OUTBOX_|DYNAMODB_ENDPOINT)/

/** Runs the CLI in a separate process, without a terminal. */
export function runCliProcess(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<CliResult> {
  const own = Object.entries(process.env).filter(([name]) => !INHERITED_SETTINGS.test(name))
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['--import', 'tsx', 'bin/outbox.ts', ...args],
      { env: { ...Object.fromEntries(own), NODE_NO_WARNINGS: '1', ...OFFLINE_VARIABLES, ...environment } },
      (failure, out, error) => {
        const code = failure === null ? 0 : typeof failure.code === 'number' ? failure.code : -1
        resolve({ code, out, error })
      },
    )
  })
}

/** Runs a command in this process, which saves the seconds that a new process takes to start. */
export async function runCli(
  args: readonly string[],
  ask?: (question: string) => Promise<string>,
): Promise<CliResult> {
  const out: string[] = []
  const error: string[] = []
  const code = await run(args, {
    out: (line) => void out.push(`${line}\n`),
    error: (line) => void error.push(`${line}\n`),
    ...(ask === undefined ? {} : { ask }),
  })
  return { code, out: out.join(''), error: error.join('') }
}

/** Runs a command in this process, against the stack `Shop` of a local cloud. */
export function runInShop({ endpoint, region }: LocalCloud, args: readonly string[]): Promise<CliResult> {
  return runCli([...args, '--stack', 'Shop', '--endpoint-url', endpoint, '--region', region])
}
