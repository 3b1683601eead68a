import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { DynamoDBClient, type DynamoDBClientConfig, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { HttpRequest } from '@smithy/core/protocols'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BufferedHttpHandler, type HttpTimeLimits } from '../../lib/aws/http-handler.js'
import { createDestination } from '../../lib/destination/create-destination.js'
import { classifyCallError } from '../../lib/destination/event-bridge-errors.js'
import { silentTelemetry } from '../../lib/telemetry/sink.js'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
})

type Respond = (response: ServerResponse, request: IncomingMessage, body: string) => unknown

async function serve(respond: Respond = () => undefined) {
  const server = createServer(async (request, response) => respond(response, request, await text(request)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const nextResponse = async () => (await once(server, 'request'))[1] as ServerResponse
  return { server, nextResponse, endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

const ours = (limits: Partial<HttpTimeLimits> = {}) =>
  new BufferedHttpHandler({ connectionTimeout: 10_000, ...limits })

/** The item or the error's name, and the number of attempts. */
function get(endpoint: string, config: DynamoDBClientConfig, abortSignal?: AbortSignal) {
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' }
  const client = new DynamoDBClient({ endpoint, region: 'eu-west-1', credentials, maxAttempts: 1, ...config })
  onTestFinished(() => client.destroy())
  return client
    .send(new GetItemCommand({ TableName: 'shop', Key: { pk: { S: 'é😀' } } }), { abortSignal })
    .then(
      ({ Item, $metadata }) => [Item, $metadata.attempts],
      ({ name, $metadata }) => [name, $metadata?.attempts],
    )
}

const LARGE = { text: { S: '😀'.repeat(100_000) } }

describe.each([
  ['the SDK’s handler', () => ({})],
  ['our handler', ours],
])('%s', (_, handler) => {
  it.each<[string, Respond, unknown[]]>([
    ['a large response', (response) => response.end(JSON.stringify({ Item: LARGE })), [LARGE, 1]],
    ['an empty response', (response) => response.end(), [undefined, 1]],
    [
      'a refusal',
      (response) => response.writeHead(400).end('{"__type":"ValidationException"}'),
      ['ValidationException', 1],
    ],
    [
      'an error in a header',
      (response) => response.writeHead(503, { 'X-Amzn-ErrorType': 'Busy' }).end(),
      ['Busy', 2],
    ],
    ['a broken connection', (response) => response.destroy(), ['TimeoutError', 2]],
    [
      'a response that breaks off',
      (response) => response.write('{}', () => response.destroy()),
      [expect.stringMatching(/Error$/), 2],
    ],
    [
      'a complete response that is followed by stray bytes',
      (response) => response.socket?.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}stray'),
      [undefined, 1],
    ],
  ])('reports %s', async (_, respond, expected) => {
    const { endpoint } = await serve(respond)
    expect(await get(endpoint, { requestHandler: handler(), maxAttempts: 2 })).toEqual(expected)
  })

  it('keeps the status of a refusal for size, even if its body breaks off', async () => {
    const { endpoint } = await serve((response) =>
      response.writeHead(413).write('Too', () => response.destroy()),
    )
    const credentials = { accessKeyId: 'test', secretAccessKey: 'test' }
    const settings = { endpoint, region: 'eu-west-1', credentials, maxAttempts: 1 }
    const client = new EventBridgeClient({ ...settings, requestHandler: handler() })
    onTestFinished(() => client.destroy())
    const result = await client.send(new PutEventsCommand({ Entries: [{}] })).catch(classifyCallError)
    expect(result).toMatchObject({ kind: 'too-large' })
  })

  it('closes the connection when the call is aborted', async () => {
    const { endpoint, nextResponse } = await serve()
    const controller = new AbortController()
    const result = get(endpoint, { requestHandler: handler() }, controller.signal)
    const closed = once(await nextResponse(), 'close')
    controller.abort()
    await closed
    expect(await result).toEqual(['AbortError', 1])
  })

  it('starts TLS for an https endpoint', async () => {
    const { endpoint, server } = await serve()
    const result = get(endpoint.replace('http', 'https'), { requestHandler: handler() })
    const [{ rawPacket }, socket] = await once(server, 'clientError')
    socket.destroy()
    await result
    const handshakeRecord = 22
    expect(rawPacket[0]).toBe(handshakeRecord)
  })
})

it('sends the same request as the SDK’s handler, and reuses its connection', async () => {
  const requests: unknown[] = []
  const ports: unknown[] = []
  const { endpoint } = await serve((response, { method, url, headers, socket }, body) => {
    const { authorization, 'amz-sdk-invocation-id': _id, 'x-amz-date': _date, ...stable } = headers
    requests.push([method, url, stable, /SignedHeaders=\S+/.exec(authorization ?? '')?.[0], body])
    ports.push(socket.remotePort)
    response.end('{}')
  })
  const handler = ours()
  for (const requestHandler of [{}, handler, handler]) await get(`${endpoint}/prefix`, { requestHandler })
  expect(requests).toEqual([requests[0], requests[0], requests[0]])
  expect(ports[2]).toBe(ports[1])
})

it('fails when a proxy responds by switching protocols', async () => {
  const { endpoint } = await serve((response) =>
    response.writeHead(101, { Connection: 'upgrade', Upgrade: 'other' }).end(),
  )
  expect(await get(endpoint, { requestHandler: ours(), maxAttempts: 2 })).toEqual(['TimeoutError', 2])
})

describe('time limits', () => {
  const fakeTimers = () => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })

  /** Lets the client read the text, and then lets the time pass. */
  async function write(response: ServerResponse, part: string, milliseconds: number) {
    response.write(part)
    for (let turn = 0; turn < 20; turn += 1) await nextTurn()
    vi.advanceTimersByTime(milliseconds)
  }

  it.each([
    [
      'a slow response may exceed the idle and connection timeouts',
      { idleTimeout: 100, connectionTimeout: 10 },
      undefined,
    ],
    ['a body that stalls times out', { idleTimeout: 50 }, 'TimeoutError'],
    ['a slow response is aborted at the deadline', { abortAfter: 100 }, 'AbortError'],
  ])('%s', async (_, limits, expected) => {
    const { endpoint, nextResponse } = await serve()
    fakeTimers()
    const result = get(endpoint, { requestHandler: ours(limits) })
    const response = await nextResponse()
    await write(response, '{', 60)
    await write(response, ' ', 60)
    response.end('}')
    expect(await result).toEqual([expected, 1])
    expect(vi.getTimerCount()).toBe(0)
  })

  it('a connection that is not established times out', async () => {
    const { port } = new URL((await serve()).endpoint)
    fakeTimers()
    const result = ours({ connectionTimeout: 10 }).handle(
      new HttpRequest({ protocol: 'http:', hostname: '127.0.0.1', port: Number(port) }),
    )
    vi.advanceTimersByTime(10)
    await expect(result).rejects.toThrow('No connection within 10 ms')
  })

  it('the relay gives up on a silent bus, also when it has no need to check the bus first', async () => {
    let isSilent = false
    const { endpoint, nextResponse } = await serve((response) => isSilent || response.end('{}'))
    vi.stubEnv('AWS_ENDPOINT_URL', endpoint).stubEnv('AWS_REGION', 'eu-west-1')
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'test').stubEnv('AWS_SECRET_ACCESS_KEY', 'test')
    const destination = createDestination({
      eventBusArn: 'arn:aws:events:eu-west-1:111122223333:event-bus/shop',
      name: 'shop',
      callTimeout: 30_000,
      clock: { now: () => 0, sleep: async () => undefined },
      telemetry: silentTelemetry,
    })
    expect((await destination.send([])).kind).toBe('answered')
    isSilent = true
    fakeTimers()
    const result = destination.send([])
    const closed = once(await nextResponse(), 'close')
    vi.advanceTimersByTime(30_000)
    await closed
    expect(await result).toMatchObject({ kind: 'unavailable', error: { code: 'AbortError' } })
  })
})
