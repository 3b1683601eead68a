import { NoopSpanProcessor, type ReadableSpan } from '@opentelemetry/sdk-trace-base'
import { createConsumerWithoutInbox, deliveryOf, on, PermanentError } from '../../lib/index.js'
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

export const handler = createConsumerWithoutInbox({
  tracing: openTelemetry(),
  events: [
    on(thingHappened, (event) => {
      if (hasGivenUp) return
      if (deliveryOf(event).attempt === 1) throw new TypeError('Not yet')
      hasGivenUp = true
      throw new PermanentError('Rejected')
    }),
  ],
})
