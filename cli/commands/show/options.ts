import type { AggregateName } from '../arguments.js'
import type { ConsumerOptions } from '../options.js'

export interface ShowOptions extends ConsumerOptions {
  readonly aggregate?: AggregateName
  /** False with `--no-notice`, which skips the search of the dead-letter queue. */
  readonly notice: boolean
}
