import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'
import { expect, it, onTestFinished } from 'vitest'
import { LOOPBACK_ONLY } from '../../scripts/offline/environment.js'

// Every test file fails if it tries to contact an outside host: see test/support/runner/leave-nothing-behind.ts.
const run = promisify(execFile)
const newFolder = (): Promise<string> => mkdtemp(join(tmpdir(), 'offline-'))

it("npm run synth makes no AWS call, even with a developer's credentials", async () => {
  const requests: string[] = []
  const aws = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`)
    response.writeHead(403).end()
  })
  await once(aws.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void aws.close())
  const home = await newFolder()
  await writeFile(join(home, 'keys'), '[work]\naws_access_key_id=test\naws_secret_access_key=test\n')
  const app = `node -e "const { App, Stack } = require('aws-cdk-lib'); new Stack(new App(), 'Empty')"`
  await run('npm', ['run', 'synth', '--', '--build', 'exit 0', '--app', app, '--output', join(home, 'out')], {
    env: {
      PATH: process.env['PATH'],
      // An empty home has no cached notices or account.
      HOME: home,
      CDK_HOME: home,
      CDK_VALIDATION: 'false',
      NODE_OPTIONS: LOOPBACK_ONLY,
      REFUSED_HOSTS_FILE: process.env['REFUSED_HOSTS_FILE'],
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(aws.address() as AddressInfo).port}`,
      AWS_PROFILE: 'work',
      AWS_SHARED_CREDENTIALS_FILE: join(home, 'keys'),
    },
  })
  expect(requests).toEqual([])
})

it('loopback-only.cjs refuses and records connections and lookups of outside hosts', async () => {
  const file = join(await newFolder(), 'refused')
  // The network is replaced before the guard loads, so even a broken guard sends nothing.
  const script = `
    const [net, dns] = [require('net'), require('dns')]
    net.Socket.prototype.connect = dns.lookup = dns.promises.resolve4 = () => process.exit(1)
    require('./scripts/offline/loopback-only.cjs')
    const show = (error) => console.log((error.cause ?? error).code)
    require('https').get('https://https.invalid').on('error', show)
    new net.Socket().connect(80, '192.0.2.1').on('error', show)
    dns.lookup('lookup.invalid', show)
    dns.promises.resolve4('resolve.invalid').catch(show)
    fetch('http://127.0.0.1.invalid').catch(show)`
  const { stdout } = await run(process.execPath, ['-e', script], { env: { REFUSED_HOSTS_FILE: file } })
  expect(stdout).toBe('ENOTFOUND\n'.repeat(5))
  expect((await readFile(file, 'utf8')).match(/^\S+/gm)).toEqual([
    'https.invalid',
    '192.0.2.1',
    'lookup.invalid',
    'resolve.invalid',
    '127.0.0.1.invalid',
  ])
})

it("loopback-only.cjs lets a test's own lookup give a made-up host only a loopback address", async () => {
  const file = join(await newFolder(), 'refused')
  // This stand-in for the network only prints what the lookup has found.
  const script = `
    const net = require('net')
    net.Socket.prototype.connect = ({ host, lookup }) =>
      lookup(host, {}, (error, found) => console.log(error?.code ?? JSON.stringify(found)))
    require('./scripts/offline/loopback-only.cjs')
    const connect = (host, found) => new net.Socket().connect({ host, lookup: (_host, _options, done) => done(null, found) })
    connect('here.test', '127.0.0.1')
    connect('away.test', '192.0.2.1')
    connect('both.test', [{ address: '127.0.0.1' }, { address: '192.0.2.1' }])`
  const { stdout } = await run(process.execPath, ['-e', script], { env: { REFUSED_HOSTS_FILE: file } })
  expect(stdout).toBe('"127.0.0.1"\nENOTFOUND\nENOTFOUND\n')
  expect((await readFile(file, 'utf8')).match(/^\S+/gm)).toEqual(['away.test', 'both.test'])
})

it('loopback-only.cjs is loaded in the processes and the worker threads that a test starts', async () => {
  const loaded = 'Object.keys(require.cache).join()'
  expect((await run(process.execPath, ['-p', loaded])).stdout).toContain('loopback-only.cjs')
  const code = `require('worker_threads').parentPort.postMessage(${loaded})`
  const [modules] = await once(new Worker(code, { eval: true, env: {}, execArgv: [] }), 'message')
  expect(modules).toContain('loopback-only.cjs')
})
