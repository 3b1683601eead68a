import { readFileSync } from 'node:fs'
import { type Command, CommanderError } from 'commander'
import { describe, expect, it, vi } from 'vitest'
import { outboxProgram } from '../../cli/commands/run.js'
import { WRITTEN_PAGES } from '../support/docs/pages.js'
import { shellCommands, shellWords } from '../support/docs/shell.js'

// A command checks its arguments and how its flags combine, and stops where it would look for the outbox.
vi.mock('../../cli/commands/shared/with-outbox.js', () => ({ withOutbox: async () => 0 }))

/** These have no outbox to look for. They would start servers, deploy or write files, so they are only parsed. */
const WITHOUT_OUTBOX = ['local', 'accept', 'contracts']

/** The changelog may name what no longer exists. */
const PAGES = WRITTEN_PAGES.filter((page) => page !== 'CHANGELOG.md')

async function program(errors: string[] = []): Promise<Command> {
  const terminal = { out: () => undefined, error: (line: string) => void errors.push(line) }
  const outbox = await outboxProgram(terminal, () => undefined, ['local'])
  for (const command of outbox.commands)
    if (WITHOUT_OUTBOX.includes(command.name())) command.action(() => undefined)
  return outbox
}

/** The words after `outbox`, up to a pipe or `>`. A placeholder such as `<eventId>` or `REGION` gets a value. */
function argumentsOf(line: string): string[] {
  const typed = line
    .replace(/^(npx )?outbox| [|>] .*$/g, '')
    .replace(/<([^>]+)>/g, "'$1'")
    .replace(/\bREGION\b/, 'eu-west-1')
  return shellWords(typed)
}

/** What the command line says against a whole command. */
async function usageErrors(line: string): Promise<string[]> {
  const errors: string[] = []
  try {
    await (await program(errors)).parseAsync(argumentsOf(line), { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.exitCode !== 0) return errors.slice(0, 1)
  }
  return []
}

/** The commands and flags that do not exist. A mention such as `outbox recover --from` need not be complete. */
function unknownNames(line: string, outbox: Command): string[] {
  let command = outbox
  const words = argumentsOf(line)
  for (const word of words) {
    if (command.commands.length === 0 || word.startsWith('-')) break
    const subcommand = command.commands.find((one) => one.name() === word)
    if (subcommand === undefined) return [word]
    command = subcommand
  }
  const flags = ['--help', ...command.options.flatMap(({ long, short }) => [long, short])]
  return words.filter((word) => word.startsWith('-') && !flags.includes(word))
}

function inlineCode(page: string): string[] {
  return [...readFileSync(page, 'utf8').matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code)
}

describe('the commands in the docs', () => {
  // Each command loads its code and the SDK's clients, which is slow on a busy machine.
  it('are accepted by the command line, if they begin with `npx outbox`', async () => {
    const commands = PAGES.flatMap((page) =>
      [...shellCommands(page).map(({ command }) => command), ...inlineCode(page)]
        .filter((line) => /^npx outbox [a-z]/.test(line))
        .map((line) => ({ page, line })),
    )
    expect(commands.map(({ page }) => page)).toContain('docs/guide/08-operate.md')
    for (const { page, line } of commands)
      expect.soft(await usageErrors(line), `${page}: ${line}`).toEqual([])
  })

  it('name only commands and flags that exist', async () => {
    const outbox = await program()
    const mentions = PAGES.flatMap((page) =>
      inlineCode(page)
        .filter((line) => /^outbox [a-z]/.test(line))
        .map((line) => ({ page, line })),
    )
    expect(mentions.map(({ page }) => page)).toContain('docs/operations.md')
    for (const { page, line } of mentions)
      expect.soft(unknownNames(line, outbox), `${page}: ${line}`).toEqual([])
  })

  // Without `--consumer`, the command lists only the outbox's own dead letters.
  it('ask for the dead letters of the consumer that fails in the guide', async () => {
    const page = 'docs/guide/04-failures.md'
    const lists = [...shellCommands(page).map(({ command }) => command), ...inlineCode(page)].filter((line) =>
      /outbox list .*--status dead/.test(line),
    )
    expect(lists).toEqual([expect.stringContaining('--consumer Mail ')])
    for (const line of lists) expect(await usageErrors(line)).toEqual([])
  })
})

describe('this check', () => {
  it.each([
    ['npx outbox stats --stack Shop', "unknown command 'stats'"],
    ['npx outbox accept --regoin REGION', "unknown option '--regoin'"],
    ['npx outbox skip Order/42 --consumer OrderList', "required option '--to"],
    ['npx outbox list --consumer Mail', '--consumer needs --status dead'],
  ])('refuses `%s`', async (line, error) => {
    expect(await usageErrors(line)).toEqual([expect.stringContaining(error)])
  })

  it('finds a wrong name in a mention', async () => {
    expect(unknownNames('outbox archive rm', await program())).toEqual(['rm'])
    expect(unknownNames('outbox orphans list --all', await program())).toEqual(['--all'])
  })
})
