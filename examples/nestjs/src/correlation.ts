import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { RequestContext } from 'serverless-outbox'

export const requests = new AsyncLocalStorage<RequestContext>()

/** Middleware that gives a request's response and its events the same ID. */
export function correlate(_request: IncomingMessage, response: ServerResponse, next: () => void): void {
  const correlationId = randomUUID()
  response.setHeader('X-Correlation-Id', correlationId)
  requests.run({ correlationId }, next)
}
