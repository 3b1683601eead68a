import { systemClock } from '../../lib/util/clock.js'
import { ignoreDenials } from './denied-reads.js'
import { CliError, errorLine } from './errors.js'
import { interruptible } from './interrupt.js'
import type { Explanation, Feedback, Operation, Printer, Query, Report } from './operation.js'
import type { OperateOptions } from './options.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from './terminal.js'
import { jsonText, printable } from './text.js'

type Flags = OperateOptions & { readonly dryRun?: true; readonly yes?: true }

/** Select, show, ask, do, report. @throws CliError, the operation's error */
export async function runChange<Plan, Result>(
  operation: Operation<Plan, Result>,
  printer: Printer<Plan, Result>,
  flags: Flags,
  terminal: Terminal,
): Promise<ExitCode> {
  const feedback = feedbackOn(terminal, flags)
  try {
    const plan = await operation.select(feedback)
    const { nothing, hints } = await explanation(operation, plan, flags)
    // If nothing was selected, the explanation comes last, so that a row of zeros does not look like work done.
    const [opening, closing] = nothing === undefined ? [hints, []] : [[], [nothing, ...hints]]
    const finish = (report: Report): ExitCode => {
      const code = print(report, flags, terminal)
      printNotes(closing, terminal)
      return code
    }
    printNotes([...opening, ...(printer.intro?.(plan) ?? [])], terminal)
    if (flags.dryRun === true) {
      const rehearsed =
        operation.rehearse === undefined ? plan : await runStep(operation.rehearse, plan, flags, terminal)
      return finish(printer.dryRun(rehearsed))
    }

    const preview = printer.preview(plan)
    if (preview !== undefined) {
      printNotes(preview.lines ?? [], terminal)
      if ('refusal' in preview) throw new CliError(preview.refusal)
      if (!(await confirmed(terminal, preview.question, flags))) {
        terminal.error('Nothing was done.')
        return EXIT_CODE.failed
      }
    }

    const result = await runStep(operation.apply, plan, flags, terminal)
    return finish(printer.result(result, plan))
  } finally {
    operation.close?.()
  }
}

/** The short form: select and report. @throws the query's error */
export async function runQuery<Found>(
  query: Query<Found>,
  printer: (found: Found) => Report | readonly Report[],
  flags: Flags,
  terminal: Terminal,
): Promise<ExitCode> {
  const found = await query.select(feedbackOn(terminal, flags))
  const { nothing, hints } = await explanation(query, found, flags)
  if (nothing !== undefined) terminal.out(printable(nothing))
  const codes = [printer(found)].flat().map((report) => print(report, flags, terminal))
  printNotes(hints, terminal)
  return codes.includes(EXIT_CODE.failed) ? EXIT_CODE.failed : EXIT_CODE.done
}

/** Runs a step that stops cleanly on Ctrl-C. Once it has begun, `--json` gets a document even if it breaks off. */
async function runStep<Plan, Result>(
  step: (plan: Plan, feedback: Feedback) => Promise<Result>,
  plan: Plan,
  flags: Flags,
  terminal: Terminal,
): Promise<Result> {
  try {
    return await interruptible((isInterrupted) =>
      step(plan, { ...feedbackOn(terminal, flags), isInterrupted }),
    )
  } catch (error) {
    if (flags.json === true) terminal.out(jsonText({ complete: false, error: errorLine(error, flags) }))
    throw error
  }
}

async function explanation<Found>(query: Query<Found>, found: Found, { json }: Flags): Promise<Explanation> {
  const { explain } = query
  return json === true || explain === undefined ? { hints: [] } : ignoreDenials(() => explain(found))
}

function print(report: Report, flags: Flags, terminal: Terminal): ExitCode {
  const { json, lines, hints = [], warnings = [], isFailed = false } = report
  if (flags.json !== true) for (const line of lines) terminal.out(line)
  else terminal.out(jsonText(json))
  printNotes(flags.json === true ? warnings : [...hints, ...warnings], terminal)
  return isFailed ? EXIT_CODE.failed : EXIT_CODE.done
}

function printNotes(lines: readonly string[], terminal: Terminal): void {
  for (const line of lines) terminal.error(printable(line))
}

/** Until something is changed, Ctrl-C simply ends the process. */
function feedbackOn(terminal: Terminal, { yes, dryRun }: Flags): Feedback {
  const note = (line: string): void => printNotes([line], terminal)
  return {
    note,
    progress: progress(terminal, systemClock),
    offer: async (why, question) => {
      if (yes === true || dryRun === true || terminal.ask === undefined) return false
      note(why)
      return confirmed(terminal, question, {})
    },
    isInterrupted: () => terminal.isClosed?.() === true,
  }
}
