import type { ClientTimeLimits } from './aws-clients.js'
import { BufferedHttpHandler } from './http-handler.js'

// Settings for the AWS clients of the relay, the sweeper and the redrive function. All times are milliseconds.

const CONNECTION_TIMEOUT = 1_000

interface FunctionClientSettings {
  readonly maxAttempts: number
  readonly requestHandler: BufferedHttpHandler
}

/** For S3. `requestTimeout` ends when the headers arrive, so it takes `socketTimeout` to stop a body that stalls. */
export function timeLimits(timeout: number): ClientTimeLimits {
  return {
    connectionTimeout: CONNECTION_TIMEOUT,
    requestTimeout: timeout,
    socketTimeout: timeout,
    throwOnRequestTimeout: true,
  }
}

/** For the table, the queues and Lambda. Both attempts must fit into the time that each function keeps in reserve. */
export const QUICK_CALLS: FunctionClientSettings = {
  maxAttempts: 2,
  requestHandler: new BufferedHttpHandler({ connectionTimeout: CONNECTION_TIMEOUT, idleTimeout: 2_000 }),
}

/** For EventBridge. One attempt is enough, because delivery retries entry by entry. */
export function busCalls(timeout: number): FunctionClientSettings {
  return {
    maxAttempts: 1,
    requestHandler: new BufferedHttpHandler({ connectionTimeout: CONNECTION_TIMEOUT, abortAfter: timeout }),
  }
}
