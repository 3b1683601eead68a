import type { OperateOptions } from '../options.js'

export interface TakeoverOptions extends OperateOptions {
  /** The lost Region. */
  readonly from: string
  readonly dryRun?: true
  readonly yes?: true
}
