import type { StandardSchemaV1 } from '@standard-schema/spec'
import { defineEvent } from '../../../lib/event/define-event.js'
import type { EventDefinition } from '../../../lib/event/event-types.js'

/** Defines an event of the aggregate type `Order`. */
export function definition(type: string, schema: StandardSchemaV1, version = 1): EventDefinition {
  return defineEvent(type, { version, aggregateType: 'Order', schema })
}
