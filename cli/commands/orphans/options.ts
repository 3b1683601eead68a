import type { OperateOptions } from '../options.js'

export interface OrphanOptions extends OperateOptions {
  /** A file that replaces the notice's detail. */
  readonly detail?: string
  readonly dryRun?: true
  readonly yes?: true
}
