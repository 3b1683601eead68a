import { existsSync } from 'node:fs'
import { Command, Option } from 'commander'
import { CliError } from '../errors.js'
import { tidy } from '../input-text.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { shellWord } from '../text.js'
import type { ContractsOptions } from './report.js'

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
  const { contractsReport, failureOf, reportLines } = await import('./report.js')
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
