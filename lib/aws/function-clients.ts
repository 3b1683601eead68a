import type { ClientTimeLimits } from './clients.js'

// Settings for the AWS clients of the relay, the sweeper and the redrive function. All times are milliseconds.

const CONNECTION_TIMEOUT = 1_000

interface FunctionClientSettings {
  readonly maxAttempts: number
  readonly requestHandler: ClientTimeLimits
}

/**
 * `requestTimeout` only runs until the headers arrive, so `socketTimeout` is needed to stop a response body that stalls.
 */
export function timeLimits(timeout: number): ClientTimeLimits {
  return {
    connectionTimeout: CONNECTION_TIMEOUT,
    requestTimeout: timeout,
    socketTimeout: timeout,
    throwOnRequestTimeout: true,
  }
}

/**
 * The client settings for DynamoDB, SQS and Lambda. Both attempts must fit into the time that each function keeps in
 * reserve.
 */
export const QUICK_CALLS: FunctionClientSettings = { maxAttempts: 2, requestHandler: timeLimits(2_000) }

/**
 * The client settings for EventBridge. One attempt is enough, because delivery retries individual entries. Each call
 * has an abort signal, which also ends a response that stalls.
 */
export const BUS_CALLS: FunctionClientSettings = {
  maxAttempts: 1,
  requestHandler: { connectionTimeout: CONNECTION_TIMEOUT },
}
