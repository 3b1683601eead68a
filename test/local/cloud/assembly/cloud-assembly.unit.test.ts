import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readJsonFile } from '../../../../local/cloud/assembly/cloud-assembly.js'

it('readJsonFile accepts a byte order mark, and rejects UTF-16 with an error that asks for UTF-8', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'json-file-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const path = join(folder, 'cdk.json')
  const text = '\ufeff{"app":"x"}\r\n\r\n'

  await writeFile(path, text)
  expect(await readJsonFile(path)).toEqual({ app: 'x' })

  await writeFile(path, text, 'utf16le')
  await expect(readJsonFile(path)).rejects.toThrow('valid JSON in UTF-8')
})
