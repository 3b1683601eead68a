import { Command, InvalidArgumentError } from 'commander'
import type { Fault } from '../../../local/cloud/index.js'
import { countArgument, regionArgument } from '../arguments.js'
import { tidy } from '../input-text.js'
import { collectAll, RepeatableOption } from '../repeated-flags.js'
import type { Terminal } from '../terminal.js'
import type { LocalOptions, Pairs } from './options.js'

const MAX_PORT = 65_535

const AS_EXAMPLE = 'outbox local --as Shop/Api/Task/web --check-calls -- npm run dev'

/**
 * `outbox local`: runs until ctrl-C, or until the command of `--as` ends.
 *
 * @param args the whole command line. The parser for `--fault` loads several SDK clients, so that option is only added
 * when the arguments mention this command.
 */
export async function localCommand(
  terminal: Terminal,
  ended: (code: number) => void,
  args: readonly string[],
): Promise<Command> {
  const command = new Command('local')
    .description('Runs the synthesised app (cdk.out) on this machine until ctrl-C.')
    .usage('[options] [--as <path> -- <command...>]')
    .argument('[command...]', 'the program that --as runs, and its arguments; put them last, after --')
    .option('--watch', 'synthesise the app in cdk.json, and apply every change to its handlers and stacks')
    .addOption(
      new RepeatableOption(
        '-c, --context <key=value>',
        'CDK context for --watch',
        pairArgument('key=value, such as bus=custom'),
      ),
    )
    .option('--assembly <folder>', 'the output folder of `cdk synth`', 'cdk.out')
    .option(
      '--stack <name...>',
      'stacks to run, with what they depend on (default: all)',
      (text, before?: readonly string[]) => collectAll(tidy(text), before),
    )
    .option(
      '--region <region>',
      "the region to run in (default: the stacks' Region, or us-east-1)",
      regionArgument,
    )
    .addOption(
      new RepeatableOption(
        '--stand-in <name=value>',
        'set a value that only AWS knows',
        pairArgument('name=value, such as ssm:/shop/currency=EUR'),
      ),
    )
    .option('--iam', "enforce the template's permissions (default: every call is allowed)")
    .option(
      '--as <path>',
      'run the command after -- with the variables and the role of this function or ECS container',
      pathArgument,
    )
    .option(
      '--check-calls',
      'warn of mistakes around transactions in the Node server that --as runs; adds to its NODE_OPTIONS',
    )
    .option('--lambda-authorizers', "run your APIs' Lambda authorizers (default: every request passes)")

  if (args.includes('local')) await addFaultOption(command)
  return command
    .option(
      '--seed <number>',
      'repeat the random choices of an earlier run (default: a new seed)',
      seedArgument,
    )
    .option(
      '--console-port <number>',
      'the port of the web console; 0 picks a free one',
      countArgument(MAX_PORT, 0),
      0,
    )
    .option('--no-console', 'do not start the web console')
    .option('--json', 'one JSON object per line')
    .action(async (words: readonly string[], options: LocalOptions) => {
      const mistake = findCommandMistake(options, words, args)
      if (mistake !== undefined) command.error(`error: ${mistake}, as in: ${AS_EXAMPLE}`)
      if (options.context !== undefined && options.watch === undefined)
        command.error('error: --context needs --watch. Without --watch, pass the context to `cdk synth`.')
      const { runUntilInterrupted } = await import('./local.js')
      ended(await runUntilInterrupted(options, words, terminal))
    })
}

/** @param words the arguments that belong to no flag */
function findCommandMistake(
  { as: path, checkCalls }: LocalOptions,
  words: readonly string[],
  args: readonly string[],
): string | undefined {
  if (path === undefined && checkCalls) return '--check-calls needs --as'
  if (path === undefined)
    return words.length === 0
      ? undefined
      : 'too many arguments. To run a command, add --as with a construct path'
  // Without the separator, we would take the command's flags for ours.
  const isSeparated = args.at(-words.length - 1) === '--'
  return words[0] && isSeparated ? undefined : '--as needs a command after --'
}

function pathArgument(text: string): string {
  const path = tidy(text)
  if (path === '' || path.startsWith('--'))
    throw new InvalidArgumentError(`Expected a construct path, as in: ${AS_EXAMPLE}`)
  return path
}

async function addFaultOption(command: Command): Promise<void> {
  const { FAULT_FORM, parseFault } = await import('../../../local/cloud/faults/fault-spec.js')
  const collect = (text: string, before: readonly Fault[] = []): readonly Fault[] => {
    try {
      return [...before, parseFault(text.trim())]
    } catch (error) {
      throw new InvalidArgumentError(error instanceof Error ? error.message : String(error))
    }
  }
  command.addOption(
    new RepeatableOption('--fault <spec>', `inject a fault: ${FAULT_FORM}`, collect).default([]),
  )
}

function pairArgument(form: string): (text: string, before?: Pairs) => Pairs {
  return (text, before = {}) => {
    const equals = text.indexOf('=')
    if (equals < 1) throw new InvalidArgumentError(`Expected ${form}.`)
    const [key, value] = [text.slice(0, equals), text.slice(equals + 1)]
    if (Object.hasOwn(before, key) && before[key] !== value)
      throw new InvalidArgumentError(`Expected only one value for ${key}.`)
    return { ...before, [key]: value }
  }
}

/** @throws InvalidArgumentError unless the text is a whole number, 0 or greater */
function seedArgument(text: string): number {
  if (!/^\d{1,15}$/.test(tidy(text))) throw new InvalidArgumentError('Expected a whole number from 0.')
  return Number(tidy(text))
}
