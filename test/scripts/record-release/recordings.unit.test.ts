import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readRecording, recordChanges } from '../../../scripts/record-release/recordings.js'

const recorder = (file: string, text: string) => ({ file, record: async () => text })

const setUpFolder = (): string => mkdtempSync(join(tmpdir(), 'outbox-releases-'))

it('records only the files that are new, or that differ after normalising', async () => {
  const root = setUpFolder()
  await recordChanges(root, '1.0.0', [
    recorder('same', 'a'),
    recorder('similar', 'a'),
    recorder('changed', 'a'),
  ])
  await recordChanges(root, '1.1.0', [
    recorder('same', 'a'),
    { ...recorder('similar', 'A'), normalise: (text) => text.toLowerCase() },
    recorder('changed', 'A'),
    recorder('new', 'a'),
  ])
  expect(readdirSync(join(root, '1.1.0')).sort()).toEqual(['changed', 'new'])
})

it('reads what each version recorded, also if that was unchanged or changed back', async () => {
  const root = setUpFolder()
  const history = Object.entries({ '0.8.0': 'a', '0.9.0': 'b', '0.10.0': 'b', '0.11.0': 'a' })
  for (const [version, text] of history) await recordChanges(root, version, [recorder('file', text)])
  expect(history.map(([version]) => [version, readRecording(root, version, 'file')])).toEqual(history)
})

it('neither changes nor adds a file of a recorded version', async () => {
  const root = setUpFolder()
  await recordChanges(root, '1.0.0', [recorder('a', 'first')])
  await expect(
    recordChanges(root, '1.0.0', [recorder('a', 'changed'), recorder('b', 'later')]),
  ).rejects.toThrow(/^Expected `version` in package\.json to be new, got one that is recorded in .*1\.0\.0: /)
  expect(['a', 'b'].map((file) => readRecording(root, '1.0.0', file))).toEqual(['first', undefined])
})

it('can record a version after an earlier attempt failed halfway', async () => {
  const root = setUpFolder()
  const fails = { file: 'b', record: () => Promise.reject(new Error('no engine')) }
  await expect(recordChanges(root, '1.0.0', [recorder('a', 'x'), fails])).rejects.toThrow('no engine')
  expect(await recordChanges(root, '1.0.0', [recorder('a', 'x')])).toEqual([join(root, '1.0.0', 'a')])
})
