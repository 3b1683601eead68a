import type { Command } from 'commander'
import { tidy } from './input-text.js'
import { EXIT_CODE } from './terminal.js'

/** These words are never a value either, although Commander does not list them among a command's options. */
const BUILT_IN: readonly string[] = ['-h', '--']

/** This includes a mistyped flag, such as `--dryrun`. */
const LONG_FLAG = /^--[a-z][\w-]*$/i

/** An empty value means the default endpoint, or for `replay` a consumer that is found on the bus. */
const MAY_BE_EMPTY: readonly (string | undefined)[] = ['--endpoint-url', '--consumer-stack']

/**
 * Makes it a usage error if a flag's value is empty, or another flag stands in its place, for the command and its subcommands.
 * Commander takes any word as the value. With an unset shell variable, `--outbox $NAME --dry-run` would be no dry run.
 *
 * @param args the command line, which shows whether a value was attached with `=`
 */
export function refuseMissingValues(command: Command, args: readonly string[]): void {
  const flags = [...BUILT_IN, ...command.options.map(({ short }) => short)]
  for (const option of command.options.filter(({ required }) => required))
    command.on(`option:${option.name()}`, (value: string) => {
      const refuse = (got: string): never =>
        command.error(`error: ${option.long} needs a value, got ${got}`, { exitCode: EXIT_CODE.usage })
      if (tidy(value) === '' && !MAY_BE_EMPTY.includes(option.long)) refuse('an empty one')
      const [flag = ''] = value.split('=')
      const isNextWord = args.some(
        (word, at) => (word === option.long || word === option.short) && args[at + 1] === value,
      )
      if (isNextWord && (LONG_FLAG.test(flag) || flags.includes(flag)))
        refuse(`the flag ${flag}. If that is its value, attach it with =`)
    })
  for (const subcommand of command.commands) refuseMissingValues(subcommand, args)
}
