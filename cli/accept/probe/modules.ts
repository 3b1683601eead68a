import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ModuleFeatures } from './protocol.js'

export async function moduleFeatures(): Promise<ModuleFeatures> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'outbox-probe-'))
  const file = join(folder.path, 'without-type.js')
  await writeFile(file, 'export {}')
  const detectsEsm = await import(pathToFileURL(file).href).then(
    () => true,
    () => false,
  )
  return { requiresEsm: process.features.require_module, detectsEsm }
}
