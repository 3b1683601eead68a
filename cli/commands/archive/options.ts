import type { FilterOptions } from '../filter-options.js'
import type { OperateOptions } from '../options.js'

export interface ArchiveOptions extends OperateOptions {
  /** The bucket's name. Defaults to the sweeper's bucket. */
  readonly bucket?: string
}

export interface CatOptions extends ArchiveOptions, FilterOptions {
  readonly skipMalformed?: true
}
