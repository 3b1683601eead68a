import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../../../../../test/support/cli/run-cli.js'
import { awsTarget } from '../../../../commands/accept/target.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { bypassesProxy } from '../../../../commands/shared/aws/connection.js'

/** No such host can exist, so only a proxy can take a request for it. */
const ENDPOINT = 'https://aws.invalid'
const STATUS = ['status', '--stack', 'Shop', '--region', 'us-east-1']

beforeEach(() => {
  for (const name of ['https_proxy', 'no_proxy', 'NO_PROXY']) vi.stubEnv(name, undefined)
  vi.stubEnv('AWS_ENDPOINT_URL', ENDPOINT)
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'a')
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'b')
})
afterEach(() => vi.unstubAllEnvs())

const refuse = (socket: Socket) => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')

/** Starts a proxy, and sets HTTPS_PROXY to it. */
async function startProxy(onTunnel: (socket: Socket) => void, prefix = 'http://') {
  const tunnels: { to?: string; authorization?: string }[] = []
  const server = createServer().listen(0, '127.0.0.1')
  server.on('connect', ({ url, headers }, socket: Socket) => {
    tunnels.push({ to: url, authorization: headers['proxy-authorization'] })
    onTestFinished(() => void socket.destroy())
    onTunnel(socket.on('error', () => undefined))
  })
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  vi.stubEnv('HTTPS_PROXY', `${prefix}${address}`)
  return { tunnels, address, server }
}

it.each(['http://', ''])(
  'starts TLS with AWS inside a tunnel, for a proxy written as %sHOST:PORT',
  async (prefix) => {
    const firstBytes: Buffer[] = []
    const { tunnels } = await startProxy((socket) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      socket.once('data', (bytes) => {
        firstBytes.push(bytes)
        socket.destroy()
      })
    }, prefix)
    await runCli(STATUS)
    expect(tunnels[0]).toEqual({ to: 'aws.invalid:443' })
    const TLS_HANDSHAKE = 0x16
    expect(firstBytes[0]?.[0]).toBe(TLS_HANDSHAKE)
    expect(firstBytes[0]?.includes('aws.invalid')).toBe(true)
  },
)

it("sends the proxy's password, and leaves it out of the error message", async () => {
  const { tunnels, address } = await startProxy(refuse, 'http://kim:s%40cret@')
  const { code, error } = await runCli(STATUS)
  expect(tunnels[0]?.authorization).toBe(`Basic ${btoa('kim:s@cret')}`)
  expect(code).toBe(1)
  expect(error).toContain(`Cannot reach aws.invalid through the proxy ${address} (status 407)`)
  expect(error).not.toContain('cret')
})

it('names a proxy that refuses the connection', async () => {
  const { address, server } = await startProxy(refuse)
  await once(server.close(), 'close')
  expect((await runCli(STATUS)).error).toContain(`through the proxy ${address} (ECONNREFUSED)`)
})

it.each([
  ['hangs up', ''],
  ['does not speak HTTP', 'hello\r\n\r\n'],
])('tries again if the proxy %s, and leaves its password out of the error message', async (_, response) => {
  const { tunnels, address } = await startProxy((socket) => void socket.end(response), 'http://kim:s%40cret@')
  const { error } = await runCli(STATUS)
  expect(tunnels.length).toBeGreaterThan(1)
  expect(error).toContain(`through the proxy ${address} (ECONNRESET)`)
  expect(error).not.toContain('cret')
})

it('rejects a SOCKS proxy instead of bypassing it', async () => {
  const { tunnels } = await startProxy(refuse, 'socks5://')
  expect((await runCli(STATUS)).error).toContain('Expected HTTPS_PROXY to be an HTTP proxy')
  expect(tunnels).toEqual([])
})

it.each([
  ['never responds', ''],
  ['opens a tunnel in which nobody responds', 'HTTP/1.1 200 OK\r\n\r\n'],
])('closes the connection to a proxy that %s, so that the process can exit', async (_, response) => {
  const hangUps: Promise<unknown>[] = []
  await startProxy((socket) => {
    socket.write(response)
    hangUps.push(once(socket.resume(), 'end'))
  })
  const clients = awsClients(
    { region: 'us-east-1' },
    { connectionTimeout: 200, requestTimeout: 5_000, socketTimeout: 5_000 },
  )
  onTestFinished(clients.close)
  await expect(clients.caller()).rejects.toThrow()
  expect(await Promise.all(hangUps)).not.toEqual([])
})

it('uses the proxy for `accept`', async () => {
  await startProxy(refuse)
  await expect(awsTarget({ region: 'us-east-1' })).rejects.toThrow('(status 407)')
})

it('uses the proxy to exchange an SSO token for credentials', async () => {
  const { tunnels } = await startProxy(refuse)
  const home = await mkdtemp(join(tmpdir(), 'outbox-proxy-'))
  onTestFinished(() => rm(home, { recursive: true }))
  const cache = join(home, '.aws', 'sso', 'cache')
  await mkdir(cache, { recursive: true })
  const token = { accessToken: 't', expiresAt: '2999-01-01T00:00:00Z' }
  await writeFile(
    join(cache, `${createHash('sha1').update(ENDPOINT).digest('hex')}.json`),
    JSON.stringify(token),
  )
  const profile = `sso_start_url=${ENDPOINT}\nsso_region=us-east-1\nsso_account_id=1\nsso_role_name=r\n`
  await writeFile(join(home, 'config'), `[default]\n${profile}`)
  vi.stubEnv('HOME', home)
  vi.stubEnv('AWS_CONFIG_FILE', join(home, 'config'))
  vi.stubEnv('AWS_ACCESS_KEY_ID', undefined)
  await runCli(STATUS)
  expect(tunnels[0]).toEqual({ to: 'aws.invalid:443' })
})

it.each(['http', 'https'])('connects directly to an %s endpoint on this machine', async (scheme) => {
  const { tunnels } = await startProxy(refuse)
  const connected = vi.fn((socket: Socket) => socket.destroy())
  const endpoint = createServer().on('connection', connected).listen(0, '127.0.0.1')
  await once(endpoint, 'listening')
  onTestFinished(() => void endpoint.close())
  await runCli([
    ...STATUS,
    '--endpoint-url',
    `${scheme}://127.0.0.1:${(endpoint.address() as AddressInfo).port}`,
  ])
  expect(connected).toHaveBeenCalled()
  expect(tunnels).toEqual([])
})

it.each([
  ['localhost', '', true],
  ['bucket.localhost', '', true],
  ['::1', '', true],
  ['127.0.0.1.aws.invalid', '', false],
  ['sqs.aws.invalid', 'other.invalid, .aws.invalid', true],
  ['sqs.aws.invalid', '*', true],
  ['sqs.aws.invalid', 'other.invalid', false],
])('for %s with NO_PROXY=%s, bypassing the proxy is %s', (host, noProxy, isBypassed) => {
  vi.stubEnv('HTTPS_PROXY', 'http://127.0.0.1:9')
  vi.stubEnv('NO_PROXY', noProxy)
  expect(bypassesProxy(host, 443)).toBe(isBypassed)
})
