import { errorName } from '../errors.js'
import { backoff } from '../util/backoff.js'
import type { Clock } from '../util/clock.js'
import type { OutboxStore, StoredRow } from './outbox-store.js'
import { keyText, type RowKey } from './row.js'

export interface ReadOptions {
  readonly store: Pick<OutboxStore, 'read'>
  readonly clock: Clock
  readonly random: () => number
  /** No attempt starts after this time, in milliseconds since the epoch. @default - no deadline */
  readonly until?: number
  /** @default - no limit */
  readonly maxTries?: number
  /** Also retry a call that fails as a whole. @default - its error is thrown */
  readonly retriesErrors?: boolean
}

export interface ReadResult {
  /** The rows, keyed by `keyText`. Rows that no longer exist are left out. */
  readonly stored: ReadonlyMap<string, StoredRow>
  /** The `keyText` of each key that could not be read within the limits. */
  readonly unread: ReadonlySet<string>
  /** Why the last attempt failed. Only set if `unread` is not empty. */
  readonly errorCode?: string
}

const BASE_DELAY = 100
const MAX_DELAY = 5_000

/**
 * Reads rows, and retries the keys that DynamoDB leaves unprocessed. It backs off even after a partial response,
 * because a throttled response looks the same as one that reached the limit of 16 MB.
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_BatchGetItem.html
 *
 * @throws the SDK's error, unless `retriesErrors` is set
 */
export async function readWithRetries(keys: readonly RowKey[], options: ReadOptions): Promise<ReadResult> {
  const { store, clock, random, retriesErrors, maxTries, until = Number.POSITIVE_INFINITY } = options
  const stored = new Map<string, StoredRow>()
  let waiting = keys
  for (let tries = 1; waiting.length > 0; tries += 1) {
    let errorCode = 'UnprocessedKeys'
    try {
      const { rows, unread } = await store.read(waiting)
      for (const [key, row] of rows) stored.set(key, row)
      waiting = waiting.filter((key) => unread.has(keyText(key)))
    } catch (error) {
      if (retriesErrors !== true) throw error
      errorCode = errorName(error)
    }
    if (waiting.length === 0) break
    const delay = backoff({ tries, base: BASE_DELAY, cap: MAX_DELAY, random })
    if (tries === maxTries || clock.now() + delay > until)
      return { stored, unread: new Set(waiting.map(keyText)), errorCode }
    await clock.sleep(delay)
  }
  return { stored, unread: new Set() }
}
