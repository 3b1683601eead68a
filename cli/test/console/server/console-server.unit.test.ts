import { once } from 'node:events'
import { get, request } from 'node:http'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ConsoleServer, refusal } from '../../../console/server/console-server.js'
import { StateStream } from '../../../console/server/state-stream.js'

let text = '{"n":1}'
const states = new StateStream(() => text)
const act = vi.fn(async () => 'done')
const running: ConsoleServer[] = []

async function start(port = 0): Promise<string> {
  const server = new ConsoleServer({
    assets: new Map([['/', { type: 'text/html', body: Buffer.from('<!doctype html>') }]]),
    states,
    search: async () => [],
    lines: () => [],
    item: async () => ({}),
    queues: async () => [],
    open: async (eventId) => (eventId === 'unknown' ? undefined : { eventId }),
    act,
  })
  const url = await server.start(port)
  running.push(server)
  return url
}

afterEach(async () => {
  for (const server of running.splice(0)) await server.stop()
  act.mockClear()
})

const json = { 'content-type': 'application/json' }

describe('the console server', () => {
  it('runs an action that the console page posts, and returns its result', async () => {
    const url = await start()
    const headers = { ...json, origin: new URL(url).origin }
    const response = await fetch(`${url}actions/advance`, { method: 'POST', headers, body: '{"minutes":1}' })
    expect(await response.json()).toEqual({ message: 'done' })
    expect(act).toHaveBeenCalledWith('advance', { minutes: 1 })
  })

  it('returns the reason when an action fails', async () => {
    const url = await start()
    act.mockRejectedValueOnce(Object.assign(new Error('Slow down.'), { name: 'ThrottlingException' }))
    const headers = { ...json, origin: new URL(url).origin }
    const response = await fetch(`${url}actions/redrive`, { method: 'POST', headers, body: '{}' })
    expect(response.status).toBe(500)
    expect(await response.json()).toEqual({ message: 'That did not work. ThrottlingException: Slow down.' })
  })

  it('changes nothing for a GET, a foreign page or a foreign host name', async () => {
    const url = await start()
    expect((await fetch(`${url}actions/advance`)).status).toBe(404)
    const origin = 'https://evil.example'
    const posted = await fetch(`${url}actions/advance`, {
      method: 'POST',
      headers: { ...json, origin },
      body: '{}',
    })
    expect(posted.status).toBe(403)
    // fetch() cannot set the Host header.
    const asked = request(`${url}actions/advance`, {
      method: 'POST',
      headers: { ...json, host: 'evil.example', origin: 'http://evil.example' },
    }).end('{}')
    const [answer] = await once(asked, 'response')
    expect(answer.statusCode).toBe(403)
    answer.resume()
    expect(act).not.toHaveBeenCalled()
  })

  it('sends a content security policy that blocks foreign resources and scripts', async () => {
    const { headers } = await fetch(await start())
    expect(headers.get('content-security-policy')).toMatch(
      /^default-src 'none'; script-src 'self'; style-src 'self';.*frame-ancestors 'none'$/,
    )
    expect(headers.get('x-content-type-options')).toBe('nosniff')
    expect(headers.get('access-control-allow-origin')).toBeNull()
  })

  it('returns an event as JSON, and reports an unknown one', async () => {
    const url = await start()
    for (const eventId of ['known', '..', '100 %?&/', 'é'.repeat(500)]) {
      const response = await fetch(`${url}event?${new URLSearchParams({ id: eventId })}`)
      expect(await response.json()).toEqual({ eventId })
    }
    expect((await fetch(`${url}event?id=unknown`)).status).toBe(404)
    expect((await fetch(`${url}event?id=%zz`)).status).toBe(200)
  })

  it('says which port is taken, and what to do', async () => {
    const port = Number(new URL(await start()).port)
    await expect(start(port)).rejects.toThrow(
      `Port ${port} is taken: give the console another one with --console-port`,
    )
  })

  it('streams the newest state to each listener, drops closed ones, and can stop with listeners connected', async () => {
    const url = await start()
    const first = get(`${url}state`)
    const second = get(`${url}state`)
    const [[one], [two]] = await Promise.all([once(first, 'response'), once(second, 'response')])
    expect(String((await once(one, 'data'))[0])).toBe('data: {"n":1}\n\n')
    await once(two, 'data')
    expect(states.listeners).toBe(2)
    // A listener gets an error when its response is cut off.
    for (const end of [first, second, one, two]) end.on('error', () => undefined)
    first.destroy()
    await vi.waitFor(() => expect(states.listeners).toBe(1))

    text = '{"n":2}'
    states.publish()
    expect(String((await once(two, 'data'))[0])).toBe('data: {"n":2}\n\n')
    const closed = new Promise((resolve) => two.on('close', resolve))
    await running.pop()?.stop()
    await closed
    await vi.waitFor(() => expect(states.listeners).toBe(0))
  })
})

const PORT = 4000
const own = { host: '127.0.0.1:4000', origin: 'http://127.0.0.1:4000', 'content-type': 'application/json' }

describe('the check of a request to the console', () => {
  it.each([
    ['a page load', 'GET', { host: '127.0.0.1:4000' }],
    ['the host localhost', 'GET', { host: 'localhost:4000' }],
    [
      'a link from another site',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
    ],
    ['a POST from the console page', 'POST', own],
    ['a content type with a charset', 'POST', { ...own, 'content-type': 'application/json; charset=utf-8' }],
  ])('accepts %s', (_, method, headers) => {
    expect(refusal({ method, headers }, PORT)).toBeUndefined()
  })

  it('accepts a host without a port only on port 80', () => {
    const headers = { ...own, host: 'localhost', origin: 'http://localhost' }
    expect(refusal({ method: 'POST', headers }, 80)).toBeUndefined()
    expect(refusal({ method: 'POST', headers }, PORT)).toMatchObject({ status: 403 })
  })

  it.each([
    ['a GET for a foreign host name (DNS rebinding)', 'GET', { host: 'evil.example:4000' }, 403],
    [
      'a POST for a foreign host name, from that origin',
      'POST',
      { ...own, host: 'evil.example:4000', origin: 'http://evil.example:4000' },
      403,
    ],
    ['another port', 'GET', { host: '127.0.0.1:4001' }, 403],
    ['a request without a host', 'GET', {}, 403],
    ['a GET from a foreign origin', 'GET', { ...own, origin: 'https://evil.example' }, 403],
    [
      'an image request from another site',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
      403,
    ],
    ['a POST from a foreign origin', 'POST', { ...own, origin: 'https://evil.example' }, 403],
    ['a POST from another local port', 'POST', { ...own, origin: 'http://127.0.0.1:3000' }, 403],
    ['a frame without an origin', 'POST', { ...own, origin: 'null' }, 403],
    ['a POST without an origin', 'POST', { host: own.host, 'content-type': 'application/json' }, 403],
    ['a form post', 'POST', { ...own, 'content-type': 'text/plain' }, 415],
    ['a POST without a content type', 'POST', { host: own.host, origin: own.origin }, 415],
    ['a PUT', 'PUT', own, 405],
  ])('refuses %s', (_, method, headers, status) => {
    expect(refusal({ method, headers }, PORT)).toMatchObject({ status })
  })
})
