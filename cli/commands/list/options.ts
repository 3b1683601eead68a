import type { EventFilters } from '../filter-options.js'
import type { ConsumerOptions } from '../options.js'
import type { RowStatus } from '../shared/rows/list-rows.js'

export interface ListOptions extends ConsumerOptions, EventFilters {
  readonly status: RowStatus
  readonly limit: number
  /** The most read units that `--scan` may use. */
  readonly maxRcu?: number
  readonly scan?: true
}
