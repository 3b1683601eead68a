import { randomUUID } from 'node:crypto'
import { handle } from '@hono/aws-lambda'
import type { APIGatewayProxyEventV2WithJWTAuthorizer } from 'aws-lambda'
import { Hono } from 'hono'
import { contextStorage, getContext } from 'hono/context-storage'
import { defineEvent, isOutboxError, Outbox } from 'serverless-outbox'
import { openTelemetry } from 'serverless-outbox/opentelemetry'
import { z } from 'zod'

const Ticket = z.object({ subject: z.string().min(1).max(200) })
const ticketOpened = defineEvent('TicketOpened', { version: 1, aggregateType: 'Ticket', schema: Ticket })

interface Env {
  Bindings: { event: APIGatewayProxyEventV2WithJWTAuthorizer }
  Variables: { caller: { tenant: string; user: string } }
}

const outbox = Outbox.fromEnvironment({
  tracing: openTelemetry(),
  contextKeys: ['tenant', 'user'],
  requestContext: () => {
    const c = getContext<Env>()
    return { context: c.var.caller, correlationId: c.env.event.requestContext.requestId }
  },
})

const app = new Hono<Env>()
app.use(contextStorage())
app.use(async (c, next) => {
  // API Gateway's JWT authorizer has verified these claims.
  const { tenant, sub: user } = c.env.event.requestContext.authorizer?.jwt.claims ?? {}
  if (typeof tenant !== 'string' || typeof user !== 'string') return c.json({ error: 'Unknown caller' }, 403)
  c.set('caller', { tenant, user })
  return next()
})

app.post('/tickets', async (c) => {
  const header = c.req.header('Idempotency-Key')
  if (!header) return c.json({ error: 'Send an Idempotency-Key header' }, 400)
  const { data } = Ticket.safeParse(await c.req.json().catch(() => undefined))
  if (data === undefined) return c.json({ error: 'Send a subject' }, 400)

  const { tenant, user } = c.var.caller
  const key = [tenant, user, header]
  // Not `data`: if a deployment changes the schema, a true repeat would have other input.
  const input = ['POST /tickets', await c.req.text()]
  const ticket = await outbox.transact(
    (tx) => {
      const id = randomUUID()
      tx.put({ Item: { ...data, tenant, pk: `TICKET#${id}`, sk: 'TICKET' } })
      tx.publish(ticketOpened.create({ aggregateId: id, data }))
      return { id }
    },
    { idempotency: { key, input }, onRepeat: () => c.header('Idempotent-Replayed', 'true') },
  )
  return c.json(ticket, 201)
})

app.onError((error, c) => {
  if (isOutboxError(error, 'IDEMPOTENCY_KEY_REUSED'))
    return c.json({ error: 'Another request with this key has already succeeded' }, 422)
  // A client can send the text `undefined` as its key.
  if (isOutboxError(error) && error.details.path === 'idempotency.key')
    return c.json({ error: 'Send a random Idempotency-Key' }, 400)
  console.error('A request failed', error.name)
  return c.json({ error: 'Try again with the same key' }, 500)
})

export const handler = handle(app)
