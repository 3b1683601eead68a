import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, it, vi } from 'vitest'
import { createConsumer, Outbox, on } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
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

const events = [on(orderPaid, () => undefined)]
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

  it.for(['transaction', 'outside'])('an inbox for %s effects tries again', async (effects, { expect }) => {
    const handler = createConsumer({
      name: 'c',
      events,
      inbox: { effects, tableName: `hangs-${effects}` } as never,
    })
    expect(await handler(batch())).toEqual({ batchItemFailures: [] })
  })

  it('hold tries again', async ({ expect }) => {
    const queueUrl = `${process.env['AWS_ENDPOINT_URL']}/1/hangs-queue`
    await createConsumer({
      name: 'c',
      events,
      allEventsOf: 'Order',
      inbox: { effects: 'transaction', tableName: 'inbox' },
      hold: { start: 'first', queueUrl, deadLetterQueueUrl: queueUrl, deadlineSeconds: 900, retrySeconds: 1 },
    })(batch())
    expect(requests.get('hangs-queue')).toHaveLength(2)
  })
})
