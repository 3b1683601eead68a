import type { ConsumerOptions } from '../options.js'

export interface PauseOptions extends ConsumerOptions {
  readonly dryRun?: true
  readonly yes?: true
}
