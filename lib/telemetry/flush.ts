import type { MiddlewareObj } from '@middy/core'
import type { TelemetrySink } from './sink.js'

/**
 * Flushes the metrics whether the invocation succeeds or fails. Powertools' own middleware would log a line each time
 * there are no metrics.
 */
export function flushTelemetry(sink: TelemetrySink): MiddlewareObj {
  const flush = (): void => sink.flush()
  return { after: flush, onError: flush }
}
