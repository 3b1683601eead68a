import type { InvocationChange } from 'serverless-outbox/local'
import { describeError, findLoggedError } from '../../cli/console/watch/log-lines.js'
import { asRecord, parseJson } from '../../local/cloud/core/json.js'

/** A 502 says nothing about its cause. This class remembers why the function behind an HTTP request has failed. */
export class RequestFailures {
  /** The idempotency keys of the running HTTP requests, by the invocation's request ID. */
  readonly #keys = new Map<string, string>()
  /** By idempotency key. */
  readonly #causes = new Map<string, string | undefined>()

  readonly onInvocation = (change: InvocationChange): void => {
    if (change.kind === 'begin') {
      const key = readIdempotencyKey(change.payload ?? '')
      if (key !== undefined) this.#keys.set(change.requestId, key)
    }
    if (change.kind !== 'end') return
    const key = this.#keys.get(change.requestId)
    this.#keys.delete(change.requestId)
    if (key !== undefined) this.#causes.set(key, describeCause(change))
  }

  /** What went wrong in the last request with this idempotency key. Undefined if the function has reported nothing. */
  causeOf(key: string): string | undefined {
    return this.#causes.get(key)
  }
}

function readIdempotencyKey(payload: string): string | undefined {
  // The demo measures latency, so don't parse the batches of the other functions.
  if (!payload.includes('"idempotency-key"')) return undefined
  const key = asRecord(asRecord(parseJson(payload))['headers'])['idempotency-key']
  return typeof key === 'string' ? key : undefined
}

function describeCause({
  errorType,
  errorMessage,
  output,
}: InvocationChange & { kind: 'end' }): string | undefined {
  if (errorType === undefined) {
    const logged = findLoggedError(output)
    return logged === undefined ? undefined : `The function logged: ${logged}`
  }
  const failure = `The function failed: ${describeError(errorType, errorMessage)}`
  return errorType === 'Sandbox.Timedout'
    ? `${failure}\nThat can happen if your machine is busy. Close other programs, and run the demo again.`
    : failure
}
