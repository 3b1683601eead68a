import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, it, vi } from 'vitest'
import { createConsumer, defineConsumer, Outbox } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { stubHoldVariables } from '../consumer/set-up.js'
import { orderPaid, payment } from '../support/events.js'

/** The bodies of the requests, by the table or queue that they name. The first one for each `hangs-…` is never finished. */
const requests = new Map<string, string[]>()
const server = createServer(async (request, response) => {
  const body = await text(request)
  const [name] = /hangs-[a-z-]+/.exec(body) ?? []
  const earlier = name === undefined ? [body] : (requests.get(name) ?? [])
  if (name !== undefined) requests.set(name, [...earlier, body])
  if (earlier.length > 0) response.end('{}')
  else if (name === 'hangs-halfway') response.write('{')
})

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  vi.stubEnv('AWS_REGION', 'eu-west-1')
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test')
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'test')
  vi.stubEnv('POWERTOOLS_METRICS_DISABLED', 'true')
})

afterAll(() => {
  vi.unstubAllEnvs()
  server.close().closeAllConnections()
})

const events = [orderPaid]
const handlers = { OrderPaid: () => undefined }
const batch = () => sqsEvent([eventBridgeEvent(payment('o-1', 2))])

describe.concurrent('when AWS accepts the connection and does not respond', () => {
  it.for(['hangs-at-once', 'hangs-halfway'])(
    'transact sends the same request again: %s',
    async (tableName, { expect }) => {
      await new Outbox({ tableName, source: 'shop' }).transact((tx) => tx.publish(payment('o-1')))
      const [first, second] = requests.get(tableName) ?? []
      expect(first).toContain('ClientRequestToken')
      expect(second).toBe(first)
    },
  )

  // These tests run at the same time. So each one sets its variables just before `createConsumer` reads them.
  it.for(['transaction', 'outside'] as const)(
    'an inbox for %s effects tries again',
    async (effects, { expect }) => {
      vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', `hangs-${effects}`)
      const handler = createConsumer(defineConsumer('Payments', { events, effects }), handlers)
      expect(await handler(batch())).toEqual({ batchItemFailures: [] })
      expect(requests.get(`hangs-${effects}`)?.length).toBeGreaterThan(1)
    },
  )

  it('an ordered consumer tries again to hold an event', async ({ expect }) => {
    stubHoldVariables(900, 1)
    vi.stubEnv('OUTBOX_CONSUMER_QUEUE_URL', `${process.env['AWS_ENDPOINT_URL']}/1/hangs-queue`)
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    const ledger = defineConsumer('Ledger', { events, effects: 'transaction', order: 'fromFirst' })
    await createConsumer(ledger, handlers)(batch())
    expect(requests.get('hangs-queue')).toHaveLength(2)
  })
})
