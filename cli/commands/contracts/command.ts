import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { UNDO_AGGREGATE_TYPE } from '../../contracts/aggregate-type.js'
import type { Judgement, Plan } from '../../contracts/contracts-folder.js'
import { CliError } from '../errors.js'
import { tidy } from '../input-text.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { shellWord } from '../text.js'

interface ContractsOptions {
  readonly out: string
  readonly check?: true
  readonly force?: true
  readonly json?: true
}

/** `outbox contracts`: writes the event contracts for consumers, or checks that they are up to date. */
export function contractsCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  return new Command('contracts')
    .description('Writes JSON Schema and TypeScript types for the consumers of your events.')
    .argument('<module>', 'TypeScript or JavaScript file that exports event definitions')
    .option('--out <folder>', 'the folder for the contracts', 'contracts')
    .option('--check', 'write nothing; fail when something is missing, out of date or incompatible')
    .addOption(
      new Option('--force', 'overwrite published contracts, even if that breaks their consumers').conflicts(
        'check',
      ),
    )
    .option('--json', 'print the result as one JSON document')
    .action(async (module: string, options: ContractsOptions) => {
      ended(await runContracts(module, options, terminal))
    })
}

async function runContracts(
  module: string,
  options: ContractsOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  refuseLookAlike(options.out)
  // Imported lazily, because loading the compilers would slow down every other command.
  const { loadDefinitions, contractsOf } = await import('../../contracts/definitions.js')
  const { planContracts, writeContracts } = await import('../../contracts/contracts-folder.js')
  const plan = await planContracts(contractsOf(await loadDefinitions(module)), options.out)

  const failure = failureOf(plan, module, options)
  const write = options.check !== true && failure === undefined
  if (write) await writeContracts(plan)
  if (options.json === true)
    terminal.out(JSON.stringify(contractsReport(plan, failure === undefined, write), undefined, 2))
  else for (const line of reportLines(plan, write)) terminal.out(line)
  if (failure === undefined) return EXIT_CODE.done
  terminal.error(failure)
  return EXIT_CODE.failed
}

/** A new folder has no published contracts, so a stray space in its name would skip the compatibility check. */
function refuseLookAlike(out: string): void {
  const meant = tidy(out)
  if (existsSync(out) || !existsSync(meant)) return
  throw new CliError(
    `There is no folder ${shellWord(out)}. Did you mean --out ${shellWord(meant)}? If not, create the folder first.`,
  )
}

/** Returns why the command fails and how to fix it, or undefined if it succeeds. */
function failureOf(plan: Plan, module: string, { out, check, force }: ContractsOptions): string | undefined {
  const [undecodable] = plan.encodingErrors
  if (undecodable !== undefined && force !== true) return undecodable.message
  const broken = plan.events.filter(({ compatible }) => !compatible)
  const names = broken.map(eventName).join(', ')
  const fix = adviseFix(broken, plan)
  if (broken.length > 0 && check === true)
    return `Incompatible with the published contracts: ${names}. ${fix}.`
  if (broken.length > 0 && force !== true)
    return `Nothing was written, because the changes would break existing consumers: ${names}. ${fix}${plan.aggregateChanges.length === 0 ? ', or overwrite it with --force' : ''}.`
  if (check !== true || plan.files.every(({ state }) => state === 'unchanged')) return undefined
  const formatters = plan.files.some(({ state }) => state === 'outdated')
    ? ' Keep formatters such as Prettier out of that folder, because this check compares the text.'
    : ''
  return `Out of date. Run \`outbox contracts ${shellWord(module)} --out ${shellWord(out)}\` and commit what it writes.${formatters}`
}

function adviseFix(broken: readonly Judgement[], { aggregateChanges }: Plan): string {
  if (aggregateChanges.length === 0) return 'Raise its `version` and give it an `upcast`'
  const changes = aggregateChanges.map(({ event, change }) => `${change} in ${eventName(event)}`)
  const undo = `The \`aggregateType\` changed ${changes.join(', ')}. ${UNDO_AGGREGATE_TYPE}`
  const others = broken.filter((one) => !aggregateChanges.some(({ event }) => event === one))
  if (others.length === 0) return undo
  return `${undo}. For ${others.map(eventName).join(', ')}, raise the \`version\` and add an \`upcast\``
}

function eventName({ type, version }: Judgement): string {
  return `${type} v${version}`
}

/** The `--json` output. */
interface ContractsReport {
  readonly out: string
  /** False when the exit code is 1. */
  readonly ok: boolean
  /** True when all files that needed an update were written. */
  readonly written: boolean
  readonly events: readonly Judgement[]
  /** Each file's state before the run. */
  readonly files: readonly { readonly name: string; readonly state: string }[]
}

function contractsReport(plan: Plan, ok: boolean, written: boolean): ContractsReport {
  const files = plan.files.map(({ name, state }) => ({ name, state }))
  return { out: plan.folder, ok, written, events: plan.events, files }
}

/** The text output. */
function reportLines({ folder, events, files }: Plan, written: boolean): readonly string[] {
  const changes = events.flatMap((event) => [
    ...event.changes.map(({ path, what, compatible }) =>
      eventLine(event, path, compatible ? `${what} (compatible)` : what),
    ),
    ...event.warnings.map(({ path, what }) => eventLine(event, path, `warning: ${what}`)),
  ])
  const touched = files
    .filter(({ state }) => state !== 'unchanged')
    .map(({ name, state }) => `${(written ? 'written' : state).padEnd(8)}  ${join(folder, name)}`)
  const same = files.length - touched.length
  return [
    ...changes,
    ...touched,
    `${events.length} contracts in ${folder}: ${same} of ${files.length} files were up to date.`,
  ]
}

function eventLine(event: Judgement, path: string, what: string): string {
  const where = path === '' ? '' : `${path}: `
  return `${eventName(event)}: ${where}${what}`
}
