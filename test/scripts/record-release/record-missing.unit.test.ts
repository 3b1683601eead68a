import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { recordMissing } from '../../../scripts/record-release/record-missing.js'

const recorder = (file: string, text: string) => ({ file, record: async () => text })

async function releasesFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-releases-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

it('recordMissing writes only the missing files, and fails if there are none', async () => {
  const folder = join(await releasesFolder(), '1.0.0')
  expect(await recordMissing(folder, [recorder('a.json', 'first')])).toEqual(['a.json'])
  const both = [recorder('a.json', 'changed'), recorder('b.json', 'later')]
  expect(await recordMissing(folder, both)).toEqual(['b.json'])
  await expect(recordMissing(folder, both)).rejects.toThrow(
    /^Expected `version` in package\.json to be new, got one that is recorded in .*1\.0\.0: /,
  )
  expect(await readFile(join(folder, 'a.json'), 'utf8')).toBe('first')
  expect(await readFile(join(folder, 'b.json'), 'utf8')).toBe('later')
})

it('recordMissing can record a file after an earlier attempt failed', async () => {
  const folder = join(await releasesFolder(), '1.0.0')
  const fails = { file: 'a.json', record: () => Promise.reject(new Error('no engine')) }
  await expect(recordMissing(folder, [fails])).rejects.toThrow('no engine')
  expect(await recordMissing(folder, [recorder('a.json', 'x')])).toEqual(['a.json'])
})
