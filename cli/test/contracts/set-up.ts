import type { StandardSchemaV1 } from '@standard-schema/spec'
import { defineEvent, type EventDefinition } from '../../../lib/event/define-event.js'

/** Defines an event of the aggregate type `Order`. */
export function definition(type: string, schema: StandardSchemaV1, version = 1): EventDefinition {
  return defineEvent(type, { version, aggregateType: 'Order', schema })
}
