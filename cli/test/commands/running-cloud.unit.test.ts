import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { readRunningCloud, registerRunningCloud } from '../../commands/running-cloud.js'

const FILE = 'outbox-local.json'

async function makeFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'running-cloud-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

function cloudAt(endpoint: string) {
  const credentials = { accessKeyId: 'AKIA', secretAccessKey: 'secret' }
  return { endpoint, region: 'us-east-1', clientConfig: { endpoint, region: 'us-east-1', credentials } }
}

describe('readRunningCloud', () => {
  it('reads a file that only its owner can read, until the cloud unregisters', async () => {
    const assembly = await makeFolder()
    const unregister = await registerRunningCloud(assembly, cloudAt('http://127.0.0.1:1'))
    expect(await readRunningCloud(assembly)).toEqual({
      endpoint: 'http://127.0.0.1:1',
      region: 'us-east-1',
      credentials: { accessKeyId: 'AKIA', secretAccessKey: 'secret' },
      pid: process.pid,
    })
    expect((await stat(join(assembly, FILE))).mode & 0o777).toBe(process.platform === 'win32' ? 0o666 : 0o600)
    await unregister()
    expect(await readdir(assembly)).toEqual([])
    expect(await readRunningCloud(assembly)).toBeUndefined()
  })

  it('ignores an address that is not on this machine', async () => {
    const assembly = await makeFolder()
    await registerRunningCloud(assembly, cloudAt('http://127.0.0.1.invalid:1'))
    expect(await readRunningCloud(assembly)).toBeUndefined()
  })

  it('returns the cloud that started last', async () => {
    const assembly = await makeFolder()
    const unregister = await registerRunningCloud(assembly, cloudAt('http://127.0.0.1:1'))
    await registerRunningCloud(assembly, cloudAt('http://127.0.0.1:2'))
    await unregister()
    expect((await readRunningCloud(assembly))?.endpoint).toBe('http://127.0.0.1:2')
  })

  it.each<[string, unknown]>([
    // The process ID is higher than any that Linux or macOS assigns.
    [
      'belongs to a killed process',
      {
        ...cloudAt('http://127.0.0.1:1'),
        credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
        pid: 2 ** 30,
      },
    ],
    ['has another format', { endpoint: 1 }],
    ['is not a JSON object', 'text'],
  ])('returns nothing if the file %s', async (_, content) => {
    const assembly = await makeFolder()
    await writeFile(join(assembly, FILE), JSON.stringify(content))
    expect(await readRunningCloud(assembly)).toBeUndefined()
  })
})
