// `npm run cancel 42 --dry-run` runs the script without the flag. npm keeps any flag before `--` for itself, and only
// leaves it in a variable, here `npm_config_dry_run`. The exception is `--local`, which leaves no trace.

import type { Command, Option } from 'commander'
import { EXIT_CODE } from './terminal.js'

/** Each command that changes something has one of these, to leave the change out. */
const READ_ONLY_FLAGS: readonly (string | undefined)[] = ['--dry-run', '--check']

/** People also set these for npm itself. Without them, a command does less, and never more. */
const NPM_OWN: readonly string[] = ['yes', 'force', 'all', 'json']

/** npm takes these flags as abbreviations of its own settings. */
const EXPANDED: Readonly<Record<string, string>> = { to: 'token-description' }

/** Makes it a usage error if npm has kept a flag of a command that changes something. */
export function refuseSwallowedFlags(command: Command): void {
  if (!command.options.some(({ long }) => READ_ONLY_FLAGS.includes(long))) return
  const swallowed = command.options
    .filter((option) => isKeptByNpm(option) && command.getOptionValueSource(option.attributeName()) !== 'cli')
    .map(({ long }) => long)
  if (swallowed.length === 0) return
  command.error(
    `error: npm kept ${swallowed.join(' and ')} for itself, so nothing was done. ` +
      "Put your flags after `--`, as in `npm run <script> -- --dry-run`, and keep them out of npm's settings",
    { exitCode: EXIT_CODE.usage },
  )
}

function isKeptByNpm(option: Option): boolean {
  const name = option.name()
  if (NPM_OWN.includes(name)) return false
  // npm writes `false` as an empty text.
  return [name, EXPANDED[name] ?? name].some((key) => process.env[`npm_config_${key.replaceAll('-', '_')}`])
}
