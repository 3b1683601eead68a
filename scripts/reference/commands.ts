import { Command, Help, type Option } from 'commander'
import { withOperateOptions } from '../../cli/commands/options.js'
import { outboxProgram } from '../../cli/commands/run.js'

const help = new Help()

const VALUES = `## How values are read

- An aggregate is written \`Type/id\`. If its type contains a slash, write that as \`%2F\`: \`shop%2FOrder/42\`.
- \`--type\`, \`--aggregate\`, \`--error\`, \`--context\` and \`--event\` are compared exactly, including case, spaces, quotes and commas.
- Repeat \`--type\` or \`--error\` to match any of the values, and \`--context\` to match all of them.
- \`--since\` and \`--until\` take a date in UTC, a time with \`Z\` or an offset, or an age such as \`90m\`. \`--until\` is exclusive.`

const WHICH_OUTBOX = `The Region comes from \`--region\`, then \`AWS_REGION\`, then the profile. \`--local\` never uses your AWS credentials.

Some commands also take \`--table\`, for [a table whose stack is gone](../cli.md#a-table-whose-stack-is-gone).`

const EXIT_CODES = `## Exit codes

A command exits with 0 if it did what you asked, with 2 if a flag or a value is wrong, and with 130 if you press Ctrl-C twice. [Exit code 0 does not always mean that all is well](../cli.md#exit-codes).
It exits with 1 if something failed, if it refused or stopped early, if it was denied a read in your own app, and in these cases:

| command | also exits with 1 if |
| --- | --- |
| \`doctor\` | it finds a \`problem\`, such as a pause; a \`warning\` or a consumer's backlog does not count |
| \`verify\` | an event is missing and was not resent, a consumer could not be checked, two consumers share an inbox, other code took its messages, a consumer handles events of an unlisted source, or a part of the range is too old to check or is in a former table |
| \`list --consumer\` | it found no dead letter, but could not read the whole queue or bucket |
| \`show\`, \`orphans\`, \`replay --event\` | it does not find the event |
| \`redrive\` | an event that you named by ID is skipped or missing, or its copy in the DLQ could not be deleted |
| \`redrive --consumer\`, \`drop\` | a selected event was skipped, is missing, may be hidden in SQS, or was sent out of order |
| \`redrive --status retrying\` | an event that you named by ID is missing, or it released nothing although events are due, fail outside your filters, or may be failing without a note |
| \`pause\`, \`resume\` | AWS does not report the new state of an event source mapping or schedule within five minutes |
| \`resume\` | the pause outlasted the consumer's queue; the consumer is still started |
| \`replay\` | an event failed, even with \`--skip-failing\` |
| \`replay --to\` | the consumer has already handled every event of \`--event\` or \`--aggregate\` |
| \`replay --again\` | the consumer handled nothing in the range, the row of such an event is gone, or every \`--event\` has run again already |
| \`replay\`, \`archive\` | events of the range may have expired; the command first does what it can |
| \`recover\` | it could not bring everything back |
| \`takeover\` | the Region in \`--from\` has no events to take over |
| \`erase\` | its report says \`not reached\`: an event was not erased or may still reach a handler, or a consumer could not be checked |
| \`archive cat\` | a line is invalid, unless you pass \`--skip-malformed\` |
| \`contracts\` | a change is incompatible, or \`--check\` finds a file missing or out of date |
| \`accept\` | a requirement did not pass, or the clean-up left a resource behind |

If the program of \`local --as\` ends by itself, \`local\` exits with that program's code.`

/** The page with each command's synopsis, description and flags, from the declarations that `--help` prints. */
export async function commandsPage(): Promise<string> {
  const ignore = (): void => undefined
  const program = await outboxProgram({ out: ignore, error: ignore }, ignore, ['local'])
  const shared = withOperateOptions(new Command()).options
  return [
    '# Flags of the commands',
    'This page lists what `--help` prints for each command. [Commands](../cli.md) has examples, and [Permissions](permissions.md) has the grants.',
    '## Which outbox',
    'All commands except `contracts`, `local` and `accept` take these flags. Usually you need only `--stack`.',
    table('flag', shared.map(flagRow)),
    WHICH_OUTBOX,
    VALUES,
    EXIT_CODES,
    ...leaves(program).flatMap((command) => [`## ${nameOf(command)}`, commandBlock(command, shared)]),
  ].join('\n\n')
}

/** The commands that can be run: `orphans list`, but not `orphans`. */
function leaves(command: Command): Command[] {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leaves)
}

function nameOf(command: Command): string {
  return command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name()
}

function commandBlock(command: Command, shared: readonly Option[]): string {
  const own = command.options.filter(
    (one) =>
      !one.hidden &&
      !shared.some(({ flags, description }) => flags === one.flags && description === one.description),
  )
  const terms = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? '...' : ''}`
    return [argument.required ? `<${name}>` : `[${name}]`, help.argumentDescription(argument)] as const
  })
  const required = own.filter(({ mandatory }) => mandatory).map(({ flags }) => flags)
  // What follows `--` must come after the flags, as the command's own usage shows.
  const usage = command.usage().replace('[options]', '[flags]')
  const words = usage.includes(' -- ') ? [usage] : [...terms.map(([term]) => term), ...required, '[flags]']
  const synopsis = ['outbox', nameOf(command), ...words]
  const rows = [...terms, ...own.map(flagRow)]
  return [
    `\`\`\`text\n${synopsis.join(' ')}\n\`\`\``,
    markdown(command.description()),
    ...(rows.length === 0 ? [] : [table(terms.length === 0 ? 'flag' : 'argument or flag', rows)]),
  ].join('\n\n')
}

type Row = readonly [term: string, meaning: string]

/** A cell has room for one sentence. */
function flagRow(option: Option): Row {
  return [option.flags, help.optionDescription(option).replace(/\. [A-Z].*?( \(repeatable\).*)?$/, '$1')]
}

function table(heading: string, rows: readonly Row[]): string {
  const lines = rows.map(([term, meaning]) => `| \`${term}\` | ${markdown(meaning)} |`)
  return [`| ${heading} | meaning |`, '| --- | --- |', ...lines].join('\n')
}

/** Code, a flag or a variable. Otherwise, a character that Markdown would not show. */
const SPECIAL = /(`[^`]+`)|(--[a-z][a-z-]*|\bOUTBOX_\w+)|[<|*[]/g

function markdown(text: string): string {
  return text.replace(SPECIAL, (found, code, name) => code ?? (name ? `\`${name}\`` : `\\${found}`))
}
