import type { LocalCloud } from 'serverless-outbox/local'
import { run } from '../../lib/cli/run.js'

/** Runs an `outbox` command in this process, against a stack of the local cloud. Returns all that it printed. */
export async function runCommand(
  { endpoint, region, clientConfig: { credentials } }: LocalCloud,
  stack: string,
  args: readonly string[],
): Promise<{ readonly code: number; readonly lines: readonly string[] }> {
  // The command has no flag for credentials.
  process.env['AWS_ACCESS_KEY_ID'] = credentials.accessKeyId
  process.env['AWS_SECRET_ACCESS_KEY'] = credentials.secretAccessKey
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  const target = ['--stack', stack, '--endpoint-url', endpoint, '--region', region]
  return { code: await run([...args, ...target], { out: print, error: print }), lines }
}
