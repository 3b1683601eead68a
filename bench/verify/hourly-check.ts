// Runs the hourly check's function once, over an hour of generated events.

import type { RunSummary } from '../../cli/verifier/run-summary.js'
import { ENVIRONMENT } from '../../lib/environment.js'
import type { LocalCloud } from '../../local/cloud/index.js'
import { type Figure, figure } from '../shared/benchmark.js'
import { Bundler } from '../shared/function-process.js'
import { serveTable } from './generated-table.js'

/** A heap that fits into a function of 512 MB. */
const FLAGS = ['--max-old-space-size=400', '--max-semi-space-size=16']

interface Setting {
  readonly cloud: LocalCloud
  readonly outboxName: string
  readonly publishedAt: number
  readonly events: number
}

export async function measureHourlyCheck(setting: Setting): Promise<Figure[]> {
  const { outboxName, events } = setting
  const bundler = await Bundler.open(undefined)
  const { variables, counts, stop } = await serveTable({ ...setting, spanMs: 3_600_000 })
  try {
    const fn = await bundler.start({
      entry: 'bench/handlers/hourly-check.ts',
      flags: FLAGS,
      variables: {
        ...variables,
        [ENVIRONMENT.verifyStack]: 'Shop',
        [ENVIRONMENT.verifyOutbox]: outboxName,
        [ENVIRONMENT.verifyRangeSeconds]: String(6 * 86_400),
      },
    })
    const { result, milliseconds, cpuMilliseconds, peakMegabytes } = await fn.run(1).finally(() => fn.stop())
    const summary = result as RunSummary
    if (!summary.completed || summary.events !== events || counts.records !== events)
      throw new Error(
        `Expected a completed run over ${events} events, got ${JSON.stringify({ summary, counts })}`,
      )
    const name = `hourly check of ${events} events`
    return [
      figure(`${name}: time`, milliseconds / 1_000, 's'),
      figure(`${name}: CPU time`, cpuMilliseconds / 1_000, 's'),
      figure(`${name}: read units per event`, counts.readUnits / events),
      figure(`${name}: peak memory`, peakMegabytes, 'MB'),
    ]
  } finally {
    stop()
    await bundler.close()
  }
}
