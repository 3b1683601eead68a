// `npm run cancel 42 --dry-run` runs the script without the flag. npm keeps any flag before `--` for itself, and only
// leaves it in a variable, here `npm_config_dry_run`. The exception is `--local`, which leaves no trace.

import type { Command, Option } from 'commander'
import { EXIT_CODE } from './terminal.js'

/** Each command that changes something has one of these, to leave the change out. */
const READ_ONLY_FLAGS: readonly (string | undefined)[] = ['--dry-run', '--check']

/** People also set these for npm itself. Without them, a command does less, and never more. */
const NPM_OWN: readonly string[] = ['yes', 'force', 'all', 'json']

/** npm takes `--to` for an abbreviation of its own setting, and does not refuse `--dryrun` or `--dryRun`. */
const OTHER_NAME: Readonly<Record<string, string>> = { to: 'token-description', 'dry-run': 'dryrun' }

/** Makes it a usage error if npm has kept a flag of a command that changes something. */
export function refuseSwallowedFlags(command: Command, args: readonly string[]): void {
  if (!command.options.some(({ long }) => READ_ONLY_FLAGS.includes(long))) return
  // A script can pass a flag on, as with `--stack "$npm_config_stack"`. But it can also have that flag with another value.
  const isPassedOn = (option: Option, value: string): boolean =>
    command.getOptionValueSource(option.attributeName()) === 'cli' &&
    (value === 'true' || args.includes(value) || args.includes(`${option.long}=${value}`))
  const swallowed = command.options
    .filter((option) => valuesKeptByNpm(option).some((value) => !isPassedOn(option, value)))
    .map(({ long }) => long)
  if (swallowed.length === 0) return
  command.error(
    `error: npm kept ${swallowed.join(' and ')} for itself, so nothing was done. ` +
      "Put your flags after `--`, as in `npm run <script> -- --dry-run`, and keep them out of npm's settings",
    { exitCode: EXIT_CODE.usage },
  )
}

function valuesKeptByNpm(option: Option): string[] {
  const name = option.name()
  if (NPM_OWN.includes(name)) return []
  // npm writes `false` as an empty text.
  return [name, OTHER_NAME[name] ?? name].flatMap(
    (key) => process.env[`npm_config_${key.replaceAll('-', '_')}`] || [],
  )
}
