import { isDeepStrictEqual } from 'node:util'
import { warnOnce } from '../util/warn-once.js'
import type { Transaction } from './transaction.js'

/**
 * Warns if a run of the caller's work has lost the events of the run before it. That happens with an object from outside
 * the work that hands out its events only once. A run may also read new data, and decide that there is no event. So
 * fewer events alone are no reason to warn.
 *
 * @param calledAt when `transact` was called, by the system's clock, which events use too
 */
export function warnOfLostEvents(earlier: Transaction, later: Transaction, calledAt: number): void {
  const writes = writesOf(later)
  if (writes.length === 0 || later.events.length >= earlier.events.length) return
  const lacksOutsideEvent = earlier.events.some(
    (event) => Date.parse(event.occurredAt) < calledAt && !later.events.includes(event),
  )
  // A run that has read a newer version has another condition.
  const repeatsWrite = writesOf(earlier).some((before) =>
    writes.some((now) => isDeepStrictEqual(before, now)),
  )
  if (lacksOutsideEvent || (later.events.length === 0 && repeatsWrite))
    warnOnce(
      'OUTBOX_ATTEMPT_WITHOUT_EVENTS',
      'With `attempts`, a callback ran again and added writes, but not the events of its earlier run. The writes ' +
        'commit without those events. If an object hands out its events only once, as with `pullEvents()`, load ' +
        'and change it inside the callback, or take its events before you call `transact`',
    )
}

/** Describes each write by its table and its condition. The rest can differ between runs, as a timestamp does. */
function writesOf({ actions }: Transaction): unknown[] {
  return actions.flatMap(({ Put, Update, Delete }) => {
    const write = Put ?? Update ?? Delete
    if (write === undefined) return []
    const { TableName, ConditionExpression: condition, ExpressionAttributeValues: values } = write
    return { TableName, condition, values: condition?.match(/:\w+/g)?.map((name) => values?.[name]) }
  })
}
