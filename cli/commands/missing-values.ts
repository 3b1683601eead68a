import type { Command } from 'commander'
import { EXIT_CODE } from './terminal.js'

/** These words are never a value either, although Commander does not list them among a command's options. */
const BUILT_IN: readonly string[] = ['-h', '--help', '--']

/**
 * Makes it a usage error if another flag stands in the place of a flag's value, for the command and its subcommands.
 * Commander takes any word as the value. With an unset shell variable, `--bus $BUS --dry-run` would be no dry run.
 *
 * @param args the command line, which shows whether a value was attached with `=`
 */
export function refuseMissingValues(command: Command, args: readonly string[]): void {
  const flags = [...BUILT_IN, ...command.options.flatMap(({ short, long }) => [short, long])]
  for (const option of command.options.filter(({ required }) => required))
    command.on(`option:${option.name()}`, (value: string) => {
      const [flag] = value.split('=')
      const isNextWord = args.some(
        (word, at) => (word === option.long || word === option.short) && args[at + 1] === value,
      )
      if (isNextWord && flags.includes(flag))
        command.error(
          `error: ${option.long} needs a value, got the flag ${flag}. If that is its value, attach it with =`,
          { exitCode: EXIT_CODE.usage },
        )
    })
  for (const subcommand of command.commands) refuseMissingValues(subcommand, args)
}
