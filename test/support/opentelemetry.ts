import { context, type Span, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import {
  InMemorySpanExporter,
  type ReadableSpan,
  SimpleSpanProcessor,
  TracerProvider,
  type TracerProviderOptions,
} from '@opentelemetry/sdk-trace'

export interface Sdk {
  /** The consumers' finished spans, in the order in which they ended. */
  readonly spans: () => ReadableSpan[]
  readonly stop: () => void
}

/** Registers the real SDK, as an app or a Lambda layer does. */
export function startSdk(config: TracerProviderOptions = {}): Sdk {
  const exporter = new InMemorySpanExporter()
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable())
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })], ...config }),
  )
  return {
    spans: () =>
      exporter.getFinishedSpans().filter((span) => span.instrumentationScope.name === 'serverless-outbox'),
    stop: () => {
      trace.disable()
      context.disable()
    },
  }
}

/** Runs `work` in a span that the app has started, and returns that span's IDs. */
export function inSpan(work: () => Promise<unknown>): Promise<{ traceId: string; spanId: string }> {
  return trace.getTracer('app').startActiveSpan('request', async (span: Span) => {
    await work().finally(() => span.end())
    const { traceId, spanId } = span.spanContext()
    return { traceId, spanId }
  })
}
