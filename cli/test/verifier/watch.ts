import type { LocalCloud } from 'serverless-outbox/local'
import { readAlarms } from '../../../test/chaos/changes/alarms.js'
import type { RunSummary } from '../../verifier/run-summary.js'

/** Collects the summary of each run, and reads the check's two alarms. */
export function watchCheck(cloud: LocalCloud) {
  const runs: RunSummary[] = []
  cloud.listen({
    onLogLine: ({ line }) => {
      const summary = /\{"events":\d+,"missing":.*\}/.exec(line)?.[0]
      if (summary) runs.push(JSON.parse(summary))
    },
  })
  const alarmsOn = async (): Promise<string[]> =>
    (await readAlarms(cloud, ['events-missing', 'verify-failing']))
      .filter(({ isRinging }) => isRinging)
      .map(({ section }) => section)
  return { runs, alarmsOn }
}
