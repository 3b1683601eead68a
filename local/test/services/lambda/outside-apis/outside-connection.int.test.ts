import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Hono } from 'hono'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ConnectionReset } from '../../../../cloud/index.js'
import type { OutsideApis } from '../../../../cloud/services/lambda/outside-apis/outside-connection.js'
import { startCloud } from '../../../support/start-cloud.js'
import { functionResource } from '../lambda-resources.js'
import { captureProcessWarnings } from '../process-warnings.js'
import { setUpFunction } from '../set-up-function.js'

const CLIENTS = `
  // Every name resolves to 127.0.0.1, so even with 'real' a request could only reach this machine.
  const lookup = (_host, { all }, done) =>
    all ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4)
  const clients = {
    fetch: async ({ url, method, headers, body, timeout }) => {
      const signal = timeout && AbortSignal.timeout(timeout)
      const response = await fetch(url, { method, headers, body, signal })
      return { status: response.status, cookies: response.headers.getSetCookie(), body: await response.text() }
    },
    request: ({ url, method, headers, body, timeout }) =>
      new Promise((resolve, reject) => {
        const request = require(url.split(':')[0]).request(url, { method, headers, lookup }, (response) => {
          const { statusCode: status, headers: { 'set-cookie': cookies = [] } } = response
          require('stream/consumers').text(response).then((body) => resolve({ status, cookies, body }), reject)
        })
        if (timeout) request.setTimeout(timeout, () => request.destroy(new Error('The socket timed out')))
        request.on('error', reject).end(body)
      }),
    unrefTimer: ({ url, timeout }) =>
      new Promise((_resolve, reject) => {
        const request = require('https').get(url, { lookup }).on('error', reject)
        setTimeout(() => request.destroy(new Error('Timed out')), timeout).unref()
      }),
    race: ({ url, timeout }) => Promise.race([fetch(url), new Promise((resolve) => setTimeout(resolve, timeout, 'gave up'))]),
    socket: ({ module, port, bytes }) =>
      new Promise((resolve, reject) => {
        const socket = require(module).connect(port, 'mail.test', () => bytes && socket.write(bytes))
        socket.on('error', reject).on('data', (data) => resolve(String(data)))
      }),
  }
  exports.handler = async ({ client, tries = 1, ...call }) => {
    const began = Date.now()
    for (let left = tries - 1; ; left -= 1) {
      try {
        return await clients[client](call)
      } catch (error) {
        if (left === 0) return { error: error.message, minutes: Math.floor((Date.now() - began) / 60_000) }
      }
    }
  }`

const URL = 'https://api.pay.test/charges'

async function setUp(outsideApis?: OutsideApis | 'real') {
  const processWarnings = captureProcessWarnings()
  const properties = { Timeout: 900 }
  const setup = await setUpFunction(
    { 'index.js': CLIENTS },
    { properties, ...(outsideApis && { outsideApis }) },
  )
  return { ...setup, processWarnings }
}

async function startServer() {
  const server = createServer((_request, response) => response.end('real')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** A fake that answers only when the test tells it to. */
function slowFake() {
  const asked = new EventTarget()
  const waiting: { request: Request; answer: (response: Response) => void }[] = []
  const fake: OutsideApis = (request) =>
    new Promise((answer) => {
      waiting.push({ request, answer })
      asked.dispatchEvent(new Event('request'))
    })
  return { fake, waiting, nextRequest: () => once(asked, 'request') }
}

describe.each(['fetch', 'request'])('a call with %s', (client) => {
  it("reaches a Hono app with its production URL, and gets the app's response", async () => {
    const app = new Hono().post('/charges', async (c) => {
      c.header('set-cookie', 'a=1', { append: true })
      c.header('set-cookie', 'b=2', { append: true })
      return c.json({ url: c.req.url, key: c.req.header('idempotency-key'), body: await c.req.text() }, 201)
    })
    const { invoke, processWarnings } = await setUp(app.fetch)
    const body = 'größe'.repeat(100_000)
    for (const url of [`${URL}?expand=card`, 'http://api.pay.test:8080/charges']) {
      expect(
        await invoke({ client, url, method: 'POST', headers: { 'idempotency-key': 'k' }, body }),
      ).toEqual({
        status: 201,
        cookies: ['a=1', 'b=2'],
        body: JSON.stringify({ url, key: 'k', body }),
      })
    }
    expect(processWarnings()).toEqual([])
  })

  it("can be passed on to the test's own `fetch`", async () => {
    const port = await startServer()
    const { invoke } = await setUp((request) => fetch(new Request(`http://127.0.0.1:${port}`, request)))
    expect(await invoke({ client, url: URL, method: 'POST', body: '{}' })).toMatchObject({ body: 'real' })
  })

  it('loses its connection for `Response.error()` and `ConnectionReset`, without a warning', async () => {
    const { invoke, warnings, processWarnings } = await setUp((request) => {
      if (request.method === 'GET') return Response.error()
      throw new ConnectionReset()
    })
    for (const method of ['GET', 'POST'])
      expect(await invoke({ client, url: URL, method })).toMatchObject({
        error: expect.stringMatching(/fetch failed|socket hang up/),
      })
    expect([...warnings, ...processWarnings()]).toEqual([])
  })

  it("times out on the cloud's clock for 'time-out', and each retry gets its whole timeout", async () => {
    let calls = 0
    const { invoke, clock, processWarnings } = await setUp(() => {
      calls += 1
      return 'time-out'
    })
    const result = invoke({ client, url: URL, timeout: 180_000, tries: 3 })
    await clock.advance('14m')
    expect(await result).toEqual({ error: expect.stringMatching(/time(d )?out/), minutes: 9 })
    expect({ calls, warnings: processWarnings() }).toEqual({ calls: 3, warnings: [] })
  })

  it.each(['advance', 'skip'] as const)('makes `%s` wait for a slow fake', async (move) => {
    const { fake, waiting, nextRequest } = slowFake()
    const { invoke, clock } = await setUp(fake)
    const result = invoke({ client, url: URL, timeout: 180_000 })
    const moved = clock[move]('1h')
    await nextRequest()
    // Another function's whole cold start passes, while the clock has only this fake to wait for.
    await (await setUpFunction('export const handler = async () => {}')).invoke({})
    waiting[0]?.answer(new Response('late'))
    expect(await result).toMatchObject({ body: 'late' })
    await moved
  })

  it("names 'time-out' in one warning if it hangs up on a slow fake, and the clock moves on", async () => {
    const { fake, waiting, nextRequest } = slowFake()
    const { invoke, clock, warnings, processWarnings } = await setUp(fake)
    const result = invoke({ client, url: URL, timeout: 180_000, tries: 2 })
    for (const _try of [1, 2]) {
      await nextRequest()
      clock.jump('4m')
    }
    expect(await result).toHaveProperty('error')
    await clock.advance('1m')
    expect(waiting.map(({ request }) => request.signal.aborted)).toEqual([true, true])
    expect(processWarnings()).toEqual([
      expect.stringMatching(/^Function Subject .*api\.pay\.test.*'time-out'/),
    ])
    expect(warnings).toEqual([])
  })
})

it('a timeout passes on time even if the client has called `unref` on its timer', async () => {
  const { invoke, clock } = await setUp(() => 'time-out')
  const result = invoke({ client: 'unrefTimer', url: URL, timeout: 180_000 })
  await clock.advance('14m')
  expect(await result).toEqual({ error: 'Timed out', minutes: 3 })
})

describe('a fake that has not answered', () => {
  it('gets the same warning if the function itself times out', async () => {
    const { fake, nextRequest } = slowFake()
    const { invoke, clock, processWarnings } = await setUp(fake)
    const result = invoke({ client: 'request', url: URL })
    await nextRequest()
    clock.jump('16m')
    await expect(result).rejects.toThrow('Task timed out')
    expect(processWarnings()).toEqual([expect.stringContaining("'time-out'")])
  })

  it('gets the same warning if the function returns without hanging up, and the clock moves on', async () => {
    const { fake, nextRequest } = slowFake()
    const { invoke, clock, processWarnings } = await setUp(fake)
    const result = invoke({ client: 'race', url: URL, timeout: 180_000 })
    await nextRequest()
    clock.jump('4m')
    expect(await result).toBe('gave up')
    expect(processWarnings()).toEqual([expect.stringContaining("'time-out'")])
    await clock.advance('1m')
  })

  it('gets no warning if the function is killed, and no longer holds up the clock', async () => {
    const { fake, nextRequest } = slowFake()
    const { invoke, lambda, clock, processWarnings } = await setUp(fake)
    const result = invoke({ client: 'fetch', url: URL }).catch(String)
    await nextRequest()
    await lambda.kill()
    await clock.advance('1m')
    expect(await result).toContain('killed')
    expect(processWarnings()).toEqual([])
  })
})

it.each([
  [() => Promise.reject(new Error('no such route', { cause: 'typo' })), 'Error: no such route (typo)'],
  [() => 'timeout' as never, "Expected it to return a `Response` or 'time-out', got 'timeout'"],
])('a broken fake drops the connection, and one warning shows its error (%#)', async (fake, message) => {
  const { invoke, warnings, processWarnings } = await setUp(fake)
  expect(await invoke({ client: 'fetch', url: URL, tries: 2 })).toMatchObject({ error: 'fetch failed' })
  expect(warnings).toEqual([expect.stringContaining(message)])
  expect(processWarnings()).toEqual(warnings)
})

it("AWS's hosts are still refused, and loopback is left alone", async () => {
  const port = await startServer()
  const { invoke } = await setUp(() => new Response('fake'))
  for (const scheme of ['http', 'https'])
    expect(await invoke({ client: 'request', url: `${scheme}://sqs.eu-west-1.amazonaws.com` })).toMatchObject(
      {
        error: expect.stringContaining('which is the real AWS'),
      },
    )
  for (const host of ['127.0.0.1', 'pay.localhost'])
    expect(await invoke({ client: 'request', url: `http://${host}:${port}` })).toMatchObject({ body: 'real' })
})

it('another protocol gets a clear error and a warning, and never reaches the fake', async () => {
  const { fake, waiting } = slowFake()
  const { invoke, processWarnings } = await setUp(fake)
  const calls = [
    { module: 'net', port: 587 },
    { module: 'tls', port: 465 },
    { module: 'net', port: 6379, bytes: '*1\r\n$4\r\nPING\r\n' },
    { module: 'tls', port: 443, bytes: 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' },
    { module: 'net', port: 3128, bytes: 'CONNECT api.pay.test:443 HTTP/1.1\r\n\r\n' },
    { module: 'net', port: 80, bytes: 'GET / HTTP/1.1\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n' },
  ]
  for (const call of calls)
    expect(await invoke({ client: 'socket', ...call })).toMatchObject({
      error: expect.stringContaining(
        `only HTTP/1 requests, so the connection to mail.test:${call.port} was refused`,
      ),
    })
  expect(processWarnings()).toHaveLength(calls.length)
  expect(waiting).toEqual([])
})

it('a handler with a callback waits for its answer', async () => {
  const code = `exports.handler = (url, _context, done) =>
    void require('https').get(url, (response) => done(null, response.resume().statusCode))`
  const outsideApis = () => new Response(null, { status: 204 })
  const properties = { Runtime: 'nodejs22.x' }
  const { invoke } = await setUpFunction({ 'index.js': code }, { outsideApis, properties })
  expect(await invoke(URL)).toBe(204)
})

it("a cloud's fake can send a webhook while the clock moves", async () => {
  const cloud = await startCloud(
    { Charge: functionResource('charge'), Webhook: functionResource('webhook') },
    {
      assets: {
        charge: { 'index.js': CLIENTS },
        webhook: { 'index.js': 'exports.handler = async () => "paid"' },
      },
      outsideApis: async (): Promise<Response> => Response.json(await cloud.invoke('Webhook', {})),
    },
  )
  const result = cloud.invoke('Charge', { client: 'fetch', url: URL })
  await cloud.clock.advance('1m')
  expect(JSON.stringify(await result)).toContain('paid')
  expect(cloud.warnings()).toEqual([])
})

describe('without the option', () => {
  it('a call is refused, and one warning for each host has its name, but not its path', async () => {
    const port = await startServer()
    const { invoke, lambda, processWarnings } = await setUp()
    for (const origin of [`http://api.example.test:${port}`, 'https://api.example.test']) {
      const url = `${origin}/secret?key=secret`
      expect(await invoke({ client: 'request', url })).toMatchObject({
        error: expect.stringMatching(/refused the connection to api\.example\.test\..*`outsideApis`.*'real'/),
      })
      expect(await invoke({ client: 'fetch', url })).toMatchObject({ error: 'fetch failed' })
      lambda.renew()
    }
    expect(processWarnings()).toEqual([
      expect.stringMatching(/^Function Subject .* api\.example\.test\..*`outsideApis`.*'real'/),
    ])
    expect(processWarnings().join()).not.toMatch(/secret|disable-warning/)
    expect(process.emitWarning).toHaveBeenCalledWith(expect.anything(), {
      type: 'OutboxWarning',
      code: 'OUTBOX_OUTSIDE_CALL',
    })
  })

  it.each(['net', 'tls'])('a socket of `%s` is refused too', async (module) => {
    const { invoke, processWarnings } = await setUp()
    expect(await invoke({ client: 'socket', module, port: 465 })).toMatchObject({
      error: expect.stringContaining('refused the connection to mail.test'),
    })
    expect(processWarnings()).toEqual([expect.stringContaining('mail.test')])
  })

  it('a server on this machine answers, without a warning', async () => {
    const port = await startServer()
    const { invoke, processWarnings } = await setUp()
    for (const host of ['127.0.0.1', 'localhost', 'pay.localhost'])
      expect(await invoke({ client: 'request', url: `http://${host}:${port}` })).toMatchObject({
        body: 'real',
      })
    expect(processWarnings()).toEqual([])
  })
})

it("with 'real', a call goes out, and one process warning for each host names the option", async () => {
  const port = await startServer()
  const { invoke, lambda, warnings, processWarnings } = await setUp('real')
  for (const host of ['pay.test', 'pay.test', 'mail.test', 'localhost']) {
    expect(await invoke({ client: 'request', url: `http://${host}:${port}` })).toMatchObject({ body: 'real' })
    lambda.renew()
  }
  expect(processWarnings()).toEqual([
    expect.stringMatching(/^Function Subject called the real pay\.test\..*`outsideApis`/),
    expect.stringContaining('the real mail.test'),
  ])
  expect(warnings).toEqual([])
})
