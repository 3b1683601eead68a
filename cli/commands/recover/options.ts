import type { OperateOptions } from '../options.js'

export interface RecoverOptions extends OperateOptions {
  readonly from?: string
  readonly includeOld?: true
  readonly consumerStack?: string
  readonly toQueue?: string
  readonly scan?: true
  readonly dryRun?: true
  readonly yes?: true
}
