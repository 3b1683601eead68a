import type { OperateOptions } from '../options.js'

export interface EraseOptions extends OperateOptions {
  readonly undelivered?: true
  /** ISO 8601, UTC, milliseconds. */
  readonly archiveSince?: string
  readonly dryRun?: true
  readonly yes?: true
}
