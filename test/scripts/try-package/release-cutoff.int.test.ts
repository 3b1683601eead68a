import { once } from 'node:events'
import { mkdtempSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { newProject, npmInstall } from '../../../scripts/try-package/trial.js'
import { Terminal } from '../../docs/terminal.js'

const PUBLISHED = { '3.1.0': '2026-12-17T00:00:00Z', '3.2.0': '2027-01-11T00:00:00Z' }

/** Starts a registry on loopback that lists both releases of the package `sdk`, and returns its URL. */
async function startRegistry(): Promise<string> {
  const server = createServer((_, response) => {
    const versions = Object.fromEntries(
      Object.keys(PUBLISHED).map((version) => [
        version,
        { name: 'sdk', version, dist: { tarball: `${url}${version}.tgz` } },
      ]),
    )
    response.end(JSON.stringify({ name: 'sdk', 'dist-tags': { latest: '3.2.0' }, time: PUBLISHED, versions }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const url: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  return url
}

const installInTerminal = (folder: string, args: readonly string[]) =>
  new Terminal(folder).run(`npm install ${args.join(' ')}`)

it.each([
  ['the package trial', npmInstall],
  ['the tutorial', installInTerminal],
])('%s installs a release from 2027 only on a later Node than 20', async (_, install) => {
  const app = await newProject(join(mkdtempSync(join(tmpdir(), 'cutoff-')), 'app'))
  await install(app, [
    'sdk@3',
    '--package-lock-only',
    '--cache=../cache',
    `--registry=${await startRegistry()}`,
  ])
  const { packages } = JSON.parse(readFileSync(join(app, 'package-lock.json'), 'utf8'))
  expect(packages['node_modules/sdk'].version).toBe(process.version.startsWith('v20.') ? '3.1.0' : '3.2.0')
})
