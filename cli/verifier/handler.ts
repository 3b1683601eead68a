// The function behind the construct's `verify` prop. It runs the command's own operation, logs the command's report,
// and emits the metrics for the two alarms. It stores nothing and never resends.

import { parseVerifierEnvironment } from '../../lib/environment.js'
import { PowertoolsSink } from '../../lib/telemetry/powertools-sink.js'
import { systemClock as clock } from '../../lib/util/clock.js'
import { errorLine } from '../commands/errors.js'
import { UNATTENDED } from '../commands/operation.js'
import { outboxCommand, withCommandTarget } from '../commands/printed-command.js'
import { awsClients, awsPlace } from '../commands/shared/aws/clients.js'
import { findOutbox } from '../commands/shared/aws/find-outbox.js'
import { printable } from '../commands/text.js'
import { verifyReport } from '../commands/verify/report.js'
import { verify } from '../commands/verify/verify.js'
import { emitMetrics, type RunSummary, SKIPPED_MS, summarizeRun } from './run-summary.js'

const { stack, name, rangeSeconds } = parseVerifierEnvironment(process.env)
const target = { stack, outbox: name, region: process.env['AWS_REGION'] }
const telemetry = new PowertoolsSink({ serviceName: name })

export function handler(): Promise<RunSummary> {
  return withCommandTarget(target, () =>
    runCheck().catch((error: unknown) => {
      // Lambda logs all of an error's properties, and an SDK error can have a response among them.
      throw new Error(printable(errorLine(error, target)))
    }),
  )
}

async function runCheck(): Promise<RunSummary> {
  const [since, until] = [rangeSeconds * 1_000, SKIPPED_MS].map((age) =>
    new Date(clock.now() - age).toISOString(),
  )
  log(`Running \`${outboxCommand(`verify --since ${since} --until ${until}`)}\``)
  const clients = awsClients(await awsPlace(target))
  try {
    const context = {
      clients,
      outbox: await findOutbox(clients, target),
      options: { ...target, since, until },
      clock,
    }
    const findings = await verify(context).select({ ...UNATTENDED, note: log })
    const summary = summarizeRun(findings)
    emitMetrics(telemetry, summary)

    const { lines, hints = [], warnings = [] } = verifyReport(findings)
    for (const line of [...lines, ...hints, ...warnings].filter(Boolean)) log(line)
    if (summary.completed && warnings.length > 0)
      log("These errors are not about this app's consumers, so the run counts as completed.")
    log(JSON.stringify(summary))
    return summary
  } finally {
    clients.close()
  }
}

/** Plain text, because JSON would escape the quotes of a command that someone wants to paste. */
function log(line: string): void {
  console.info(printable(line))
}
