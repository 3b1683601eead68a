import type { RecordedRows } from '../../../scripts/record-release/recorded-rows.js'
import { RELEASES, recorded } from '../earlier-releases.js'

export interface Release extends RecordedRows {
  readonly version: string
}

/** What every release left in users' tables, queues and buckets, oldest first. */
export function recordedReleases(): readonly Release[] {
  return RELEASES.map((version) => ({ version, ...JSON.parse(recorded(version, 'rows.json')) }))
}
