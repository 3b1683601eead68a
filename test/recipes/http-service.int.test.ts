import { randomUUID } from 'node:crypto'
import type { SpanContext } from '@opentelemetry/api'
import { Stack } from 'aws-cdk-lib'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { exampleFunction } from '../../examples/orders/example-function.js'
import { itemsOf, setUpRecipes } from './set-up.js'

let cloud: LocalCloud
beforeAll(async () => {
  cloud = await setUpRecipes((app) => {
    const stack = new Stack(app, 'Support')
    const service = exampleFunction(stack, 'Service', { entry: '../../test/recipes/traced-http-service.ts' })
    new TransactionalOutbox(stack, 'Outbox', { source: 'support' }).grantWrite(service)
  })
})
afterAll(() => cloud.stop())

const ACME = { tenant: 'acme', sub: 'u-1' }

/** Builds the event that an HTTP API would send. */
async function post(claims: object, key: string | undefined, subject: string, more: object = {}) {
  const requestId = randomUUID()
  const result = await cloud.invoke('Support/Service', {
    version: '2.0',
    rawPath: '/tickets',
    rawQueryString: '',
    headers: { 'content-type': 'application/json', 'idempotency-key': key },
    requestContext: {
      requestId,
      domainName: 'localhost',
      http: { method: 'POST' },
      authorizer: { jwt: { claims } },
    },
    body: JSON.stringify({ subject, ...more }),
  })
  if (result.kind !== 'success') return expect.unreachable(JSON.stringify(result))
  const { statusCode, headers, body, span } = result.payload as {
    statusCode: number
    headers: Record<string, string>
    body: string
    span: SpanContext
  }
  return {
    statusCode,
    id: JSON.parse(body).id,
    replayed: headers['idempotent-replayed'],
    requestId,
    traceparent: `00-${span.traceId}-${span.spanId}-01`,
  }
}

const tickets = async (subject: string) =>
  (await itemsOf(cloud, 'Support', 'TICKET')).filter((ticket) => ticket['subject'] === subject)

async function metadataOf(id: string): Promise<unknown> {
  const { detailText } = await cloud.waitForEvent((event) => event.detailText.includes(id))
  return JSON.parse(detailText).metadata
}

it('a client can quote its key, as the IETF draft for the header requires', async () => {
  const key = `"${randomUUID()}"`
  const first = await post(ACME, key, 'quoted')
  expect(first.statusCode).toBe(201)
  expect(await post(ACME, key, 'quoted')).toMatchObject({ id: first.id, replayed: 'true' })
})

it("a repeated request makes one ticket, whose event has the first request's tenant, ID and trace", async () => {
  const first = await post(ACME, 'k-1', 'printer')
  expect(await post(ACME, 'k-1', 'printer')).toMatchObject({
    statusCode: 201,
    id: first.id,
    replayed: 'true',
  })
  expect(first.replayed).toBeUndefined()
  expect(await post(ACME, 'k-1', 'other')).toMatchObject({ statusCode: 422 })
  expect([...(await tickets('printer')), ...(await tickets('other'))]).toHaveLength(1)
  expect(await metadataOf(first.id)).toMatchObject({
    context: { tenant: 'acme', user: 'u-1' },
    correlationId: first.requestId,
    traceparent: first.traceparent,
  })
})

it('the input is what the client sent, and not what the schema keeps, because a deployment can change that', async () => {
  expect(await post(ACME, 'k-4', 'cable', { priority: 'low' })).toMatchObject({ statusCode: 201 })
  expect(await post(ACME, 'k-4', 'cable', { priority: 'high' })).toMatchObject({ statusCode: 422 })
})

it('callers who send the same key each get their own ticket', async () => {
  for (const { tenant, sub } of [ACME, { ...ACME, sub: 'u-2' }, { ...ACME, tenant: 'globex' }]) {
    const { id } = await post({ tenant, sub }, 'k-2', 'screen')
    expect(await metadataOf(id)).toMatchObject({ context: { tenant, user: sub } })
  }
  expect(await tickets('screen')).toHaveLength(3)
})

it('a request without a tenant, a key or a subject is refused', async () => {
  expect(await post({ sub: 'u-1' }, 'k-3', 'mouse')).toMatchObject({ statusCode: 403 })
  expect(await post(ACME, undefined, 'mouse')).toMatchObject({ statusCode: 400 })
  expect(await post(ACME, 'k-3', '')).toMatchObject({ statusCode: 400 })
  expect(await tickets('mouse')).toEqual([])
})
