// `--check-calls` makes Node load the local cloud's checks for mistakes into the command of `--as`.

import { createRequire } from 'node:module'
import { CliError } from '../errors.js'

/**
 * Returns the path of the checks' bundle. The package's `imports` resolve it the same from source and from `dist`.
 * @throws CliError that says how to get it
 */
export function findServerChecks(
  resolve: (id: string) => string = createRequire(import.meta.url).resolve,
): string {
  try {
    return resolve('#checks/server-checks.cjs')
  } catch {
    throw new CliError(
      '--check-calls needs the file build/checks/server-checks.cjs of serverless-outbox, which is missing. Install the ' +
        'package again. In a checkout of serverless-outbox, run: npm run build:handlers',
    )
  }
}

/** With `--import` instead, Node would load the server as an ES module, which breaks `node -r ts-node/register main.ts`. */
export function withPreload(nodeOptions: string | undefined, file: string): string {
  const preload = `--require "${file.replace(/["\\]/g, '\\$&')}"`
  return nodeOptions ? `${nodeOptions} ${preload}` : preload
}
