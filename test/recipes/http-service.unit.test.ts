import { readFileSync } from 'node:fs'
import { Hono, type MiddlewareHandler } from 'hono'
import type { Outbox } from 'serverless-outbox'
import { recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { thingHappened } from '../support/events.js'

/** Sends a request to a route that enqueues an event and then throws. */
async function failingRequest(middleware: (outbox: Outbox) => MiddlewareHandler) {
  const { outbox, events } = recordOutbox()
  const app = new Hono()
  app.use(middleware(outbox))
  app.post('/', () => {
    outbox.enqueue(thingHappened.create({ aggregateId: 'a', data: { text: 'x' } }))
    throw new Error('The route failed')
  })
  app.onError((_, c) => c.text('Failed', 500))
  const { status } = await app.request('/', { method: 'POST' })
  return { status, events: events.length }
}

it('a transaction around `next` commits although the route threw, because Hono catches the error', async () => {
  const result = await failingRequest((outbox) => (_, next) => outbox.transact(() => next()))
  expect(result).toEqual({ status: 500, events: 1 })
})

it('a transaction around `next` does not commit if the middleware rethrows the error', async () => {
  const result = await failingRequest(
    (outbox) => (c, next) =>
      outbox.transact(async () => {
        await next()
        if (c.error) throw c.error
      }),
  )
  expect(result).toEqual({ status: 500, events: 0 })
})

it('the service takes its Lambda adapter from the package that the page installs, because Hono 5 has none', () => {
  const service = readFileSync('examples/recipes/http/service.ts', 'utf8')
  expect(service).toContain("import { handle } from '@hono/aws-lambda'")
  expect(readFileSync('examples/recipes/http/README.md', 'utf8')).toContain(
    '`npm install hono @hono/aws-lambda',
  )
})
