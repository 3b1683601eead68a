import { isDeepStrictEqual } from 'node:util'
import { type Command, Option } from 'commander'
import { localFolder } from './running-cloud.js'
import { EXIT_CODE } from './terminal.js'
import { shellWord } from './text.js'

/** A flag that can be given several times. Its parser gets the result so far, and adds to it. */
export class RepeatableOption<Values> extends Option {
  constructor(flags: string, description: string, collect: (text: string, before?: Values) => Values) {
    super(flags, `${description} (repeatable)`)
    this.argParser(collect)
  }
}

/** Collects the values of a repeatable flag exactly as they were typed. */
export function collectAll(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text]
}

/**
 * Makes a second, different value a usage error, for all other flags of the command and its subcommands. Commander
 * would keep only the last one, so a command would silently do part of what was asked.
 */
export function refuseRepeatedFlags(command: Command): void {
  for (const option of command.options) {
    if (option instanceof RepeatableOption || option.variadic) continue
    let first: { readonly text: string; readonly value: unknown } | undefined
    // Commander's own listener runs first, so the value is already parsed.
    command.on(`option:${option.name()}`, (given?: string | null) => {
      // Commander passes nothing for a switch, and null for `--local` without a folder.
      if (given === undefined) return
      const text = given ?? localFolder(true)
      const value: unknown = given === null ? text : command.getOptionValue(option.attributeName())
      first ??= { text, value }
      if (!isDeepStrictEqual(value, first.value))
        command.error(
          `error: ${option.long} takes one value, got ${shellWord(first.text)} and ${shellWord(text)}`,
          {
            exitCode: EXIT_CODE.usage,
          },
        )
    })
  }
  for (const subcommand of command.commands) refuseRepeatedFlags(subcommand)
}
