import type { CONSUMER_METRIC, LOG_KEYS, METRIC, VERIFY_METRIC } from './names.js'

export type MetricName =
  | (typeof METRIC)[keyof typeof METRIC]
  | (typeof CONSUMER_METRIC)[keyof typeof CONSUMER_METRIC]
  | (typeof VERIFY_METRIC)[keyof typeof VERIFY_METRIC]

/** The fields of a log line: IDs, codes and counts. They never contain event data. */
export type LogFields = { readonly [Key in (typeof LOG_KEYS)[number]]?: string | number }

/** Where metrics and log lines go. */
export interface TelemetrySink {
  /** Adds to a count; 0 adds nothing. */
  readonly count: (metric: MetricName, value: number) => void
  /** Records a gauge, even if it is 0. */
  readonly level: (metric: MetricName, value: number) => void
  readonly milliseconds: (metric: MetricName, value: number) => void
  /** Records a current age or delay, even if it is 0. */
  readonly seconds: (metric: MetricName, value: number) => void
  /** The sink for one event type, or undefined if the type has no metrics of its own. */
  readonly ofType?: (eventType: string) => Pick<TelemetrySink, 'count' | 'milliseconds'> | undefined
  /** Writes the metrics collected so far, in case the next step ends the process. */
  readonly flush: () => void
  readonly info: (message: string, fields: LogFields) => void
  readonly warn: (message: string, fields: LogFields) => void
  readonly error: (message: string, fields: LogFields) => void
}

const nothing = (): void => undefined

/** Drops everything. */
export const silentTelemetry: TelemetrySink = {
  count: nothing,
  level: nothing,
  milliseconds: nothing,
  seconds: nothing,
  flush: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
}
