import { createHash, randomUUID } from 'node:crypto'
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'

/**
 * Loads a folder's modules as one bundle, because Vitest would take seconds for the hundreds of files behind them.
 *
 * @param paths from the folder, without an extension
 */
export async function importBundled<Module>(folder: string, paths: readonly string[]): Promise<Module> {
  const contents = paths.map((path) => `export * from './${path}.ts'`).join('\n')
  const bundle = join(folder, `${createHash('sha1').update(contents).digest('hex')}.mjs`)
  // Another process may be reading the same bundle, so it is replaced in one step.
  const outfile = join(folder, `${randomUUID()}.mjs`)
  const stdin = { contents, resolveDir: folder }
  await build({ stdin, outfile, bundle: true, packages: 'external', format: 'esm', platform: 'node' })
  renameSync(outfile, bundle)
  return import(pathToFileURL(bundle).href)
}
