import type { DeadSelection } from '../filter-options.js'

export interface DropOptions extends DeadSelection {
  readonly scheduled?: true
  readonly history?: true
  readonly dryRun?: true
  readonly yes?: true
}
