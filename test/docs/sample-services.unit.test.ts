import { recordOutbox } from 'serverless-outbox/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { problem } from '../../examples/orders/http-error.js'

afterEach(() => vi.unstubAllEnvs())

it('the orders API answers a key that was built from a missing value with a 400', async () => {
  const idempotency = { key: ['unsigned', 'undefined'], input: null }

  const response = await recordOutbox()
    .outbox.transact(() => undefined, { idempotency })
    .catch(problem)

  expect(response).toMatchObject({ statusCode: 400 })
})

it('the HTTP recipe answers a key that was built from a missing value with a 400', async () => {
  vi.stubEnv('OUTBOX_TABLE_NAME', 'tickets')
  vi.stubEnv('OUTBOX_SOURCE', 'support')
  const { handler } = await import('../../examples/recipes/http/service.js')
  const request = {
    version: '2.0',
    rawPath: '/tickets',
    rawQueryString: '',
    headers: { 'content-type': 'application/json', 'idempotency-key': 'undefined' },
    requestContext: {
      domainName: 'localhost',
      http: { method: 'POST' },
      authorizer: { jwt: { claims: { tenant: 'acme', sub: 'u-1' } } },
    },
    body: JSON.stringify({ subject: 'printer' }),
  }

  expect(await handler(request as never)).toMatchObject({
    statusCode: 400,
    body: expect.stringContaining('random'),
  })
})
