import { Command, Help, type Option } from 'commander'
import { withOperateOptions } from '../../cli/commands/options.js'
import { outboxProgram } from '../../cli/commands/run.js'

const help = new Help()

const VALUES = `## How values are read

- An aggregate is written \`Type/id\`. If its type contains a slash, write that as \`%2F\`: \`shop%2FOrder/42\`.
- \`--type\`, \`--aggregate\`, \`--error\`, \`--context\` and \`--event\` are compared exactly, including case, spaces, quotes and commas.
- Repeat \`--type\` or \`--error\` to match any of the values, and \`--context\` to match all of them.
- \`--since\` and \`--until\` take a date in UTC, a time with \`Z\` or an offset, or an age such as \`90m\`. \`--until\` is exclusive.`

const WITHOUT_STACK = `The Region comes from \`--region\`, then \`AWS_REGION\`, then the profile. \`--local\` never uses your AWS credentials.

Without a stack, name the resources with \`--table\` and the flags after it:

- For a custom event bus, \`--bus\` needs the full ARN.
- Give the outbox's full name in \`--outbox\` or \`OUTBOX_NAME\`, because the archive and the history of replays are stored under it.
- Without \`dynamodb:DescribeTable\`, the command cannot check the key names, and wrong ones make the outbox look empty.`

/** The page with each command's synopsis, description and flags, from the declarations that `--help` prints. */
export async function commandsPage(): Promise<string> {
  const ignore = (): void => undefined
  const program = await outboxProgram({ out: ignore, error: ignore }, ignore, ['local'])
  const shared = withOperateOptions(new Command()).options
  return [
    '# Flags of the commands',
    'This page lists what `--help` prints for each command. [Commands](../cli.md) has examples, exit codes and permissions.',
    '## Which outbox',
    'All commands except `contracts`, `local` and `accept` take these flags. Usually you need only `--stack`.',
    table('flag', shared.map(flagRow)),
    WITHOUT_STACK,
    VALUES,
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
  const synopsis = ['outbox', nameOf(command), ...terms.map(([term]) => term), ...required, '[flags]']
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
