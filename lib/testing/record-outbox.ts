import { DEFAULT_KEYS } from '../environment.js'
import { Outbox } from '../outbox/outbox.js'
import {
  type RecordedEvent,
  RecordedTable,
  type RecordedWrite,
  type RecorderOptions,
} from './recorded-table.js'

/** An outbox for the code under test, and a record of what that code commits. */
export interface RecordedOutbox {
  /** An outbox that records transactions instead of sending them. Pass it to the code under test. */
  readonly outbox: Outbox
  /** The events of all transactions so far. */
  readonly events: readonly RecordedEvent[]
  /** The other writes of all transactions so far. */
  readonly writes: readonly RecordedWrite[]
  /** Makes the next commit throw this error. That commit is not recorded. */
  readonly failNext: (error: Error) => void
}

/**
 * Records the events and writes that your code would commit, for unit tests without a table. It runs all the checks of
 * a real outbox (schemas, sizes, …). If you pass `keys`, it also checks that your writes have them. Conditions are not
 * evaluated, because there are no items. Idempotency keys and `onRepeat` work as in a real outbox, and the keys' records
 * are left out of `writes`.
 *
 * @example
 * ```ts
 * const { outbox, events } = recordOutbox()
 * await payOrder(outbox, 'o-1')
 * expect(events).toMatchObject([{ eventType: 'OrderPaid', aggregateId: 'o-1' }])
 * ```
 */
export function recordOutbox({ marshallOptions, ...options }: RecorderOptions = {}): RecordedOutbox {
  const { tableName = 'recorded', keys = DEFAULT_KEYS } = options
  const { client, events, writes, failures } = new RecordedTable({
    tableName,
    keys,
    checksKeys: options.keys !== undefined,
    marshallOptions,
    hasInbox: false,
  })
  const outbox = new Outbox({ source: 'recorded', ...options, tableName, client })
  return { outbox, events, writes, failNext: (error) => void failures.push(error) }
}
