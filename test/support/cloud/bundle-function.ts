import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { buildSync } from 'esbuild'
import { BundleCache } from '../../../scripts/bundle-cache.js'

const ROOT = resolve(import.meta.dirname, '../../..')

/** The path of a file, or TypeScript code with the folder that its imports start from. */
type Source = string | { readonly contents: string; readonly resolveDir: string }

type Alias = Readonly<Record<string, string>>

/**
 * Bundles a function's code with the SDK, as `index.cjs` in the folder. The bundle is as small as possible, because every
 * cold start reads it. Tests with the same source share one build.
 *
 * @param alias the files that replace packages, by the package's name
 */
export function bundleFunction(source: Source, folder: string, alias: Alias = {}): void {
  const cache = new BundleCache(ROOT, ['function', source, alias])
  const { code } = cache.read<'code'>() ?? build(source, alias, cache)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'index.cjs'), code)
}

function build(source: Source, alias: Alias, cache: BundleCache): { readonly code: Uint8Array } {
  const { outputFiles, metafile } = buildSync({
    ...(typeof source === 'string' ? { entryPoints: [source] } : { stdin: { ...source, loader: 'ts' } }),
    absWorkingDir: ROOT,
    tsconfig: 'tsconfig.json',
    alias,
    bundle: true,
    minify: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    write: false,
    metafile: true,
    logLevel: 'silent',
  })
  const outputs = { code: Buffer.concat(outputFiles.map(({ contents }) => contents)) }
  const inputs = Object.keys(metafile.inputs).filter((input) => input !== '<stdin>')
  // This file counts as an input, so that a change to the settings above causes a new build.
  cache.write(outputs, [...inputs, import.meta.filename])
  return outputs
}
