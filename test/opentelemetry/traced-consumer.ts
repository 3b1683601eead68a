import { NoopSpanProcessor, type ReadableSpan } from '@opentelemetry/sdk-trace'
import { createConsumerWithoutInbox, defineConsumer, deliveryOf, PermanentError } from '../../lib/index.js'
import { openTelemetry } from '../../lib/opentelemetry/index.js'
import { thingHappened } from '../support/events.js'
import { startSdk } from '../support/opentelemetry.js'

// A function that logs its spans. Its handler fails once, then gives up, and succeeds from then on.

class SpanLogger extends NoopSpanProcessor {
  override onEnd({ name, attributes, links }: ReadableSpan): void {
    console.log(`span ${JSON.stringify({ name, attributes, links })}`)
  }
}
startSdk({ spanProcessors: [new SpanLogger()] })

let hasGivenUp = false

const shipping = defineConsumer('Shipping', { events: [thingHappened], effects: 'repeatable' })

export const handler = createConsumerWithoutInbox(
  shipping,
  {
    ThingHappened: (event) => {
      if (hasGivenUp) return
      if (deliveryOf(event).attempt === 1) throw new TypeError('Not yet')
      hasGivenUp = true
      throw new PermanentError('Rejected')
    },
  },
  { tracing: openTelemetry() },
)
