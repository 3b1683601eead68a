/**
 * Finds the events that a consumer with the writer's definition would refuse. `create` only warns of them, because the
 * consumers may have definitions of their own.
 */
import { warnOnce } from '../util/warn-once.js'
import { memberOf } from './changes.js'

/** The aggregate's ID of an event without metadata. Undefined if the data has none at that path. */
export function aggregateIdAt(data: unknown, aggregateIdPath: string): string | undefined {
  const value = aggregateIdPath
    .split('.')
    .reduce<unknown>((parent, name) => (Array.isArray(parent) ? undefined : memberOf(parent, name)), data)
  const isId = (typeof value === 'string' && value !== '') || Number.isSafeInteger(value)
  return isId ? String(value) : undefined
}

export function warnOfMissingAggregateId(eventType: string, dataText: string, aggregateIdPath: string): void {
  if (aggregateIdAt(JSON.parse(dataText), aggregateIdPath) !== undefined) return
  warnOnce(
    'OUTBOX_MISSING_AGGREGATE_ID',
    `The data of event \`${eventType}\` has no string or whole number at \`${aggregateIdPath}\`, so a consumer that ` +
      'shares its definition refuses such data if it is bare or sent with `PutEvents`. Set `aggregateIdPath` to the ' +
      "field that has the aggregate's ID",
  )
}

export function warnOfOneWaySchema(eventType: string): void {
  warnOnce(
    'OUTBOX_ONE_WAY_SCHEMA',
    `The schema of event \`${eventType}\` does not accept its own result, so a consumer that shares it refuses the ` +
      'event. Convert the value before `create`, or give each consumer a schema for the published data',
  )
}
