import { readdirSync, readFileSync } from 'node:fs'
import { relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { expect, it } from 'vitest'

const root = fileURLToPath(new URL('../../', import.meta.url))
const { exports, peerDependenciesMeta } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as {
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>
  readonly peerDependenciesMeta: Readonly<Record<string, unknown>>
}

/** Returns the peers that the entry point imports statically. Dynamic imports don't count. */
async function peersOf(entry: string): Promise<string[]> {
  const source = entry.replace('./dist/', root).replace(/\.js$/, '.ts')
  const { metafile } = await build({
    entryPoints: [source],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    // Only the imports matter here, so warnings about `import.meta.resolve` and the like are hidden.
    logLevel: 'silent',
  })
  const reached = new Set([relative('.', source).replaceAll(sep, '/')])
  for (const file of reached)
    for (const { path, kind } of metafile.inputs[file]?.imports ?? [])
      if (kind === 'import-statement') reached.add(path)
  const imported = [...reached]
  return Object.keys(peerDependenciesMeta).filter((peer) =>
    imported.some((path) => path === peer || path.startsWith(`${peer}/`)),
  )
}

it('each entry point imports only the peers that it needs, and the main one needs none', async () => {
  const imported: Record<string, readonly string[]> = {}
  for (const [name, target] of Object.entries(exports))
    if (typeof target !== 'string') imported[name] = await peersOf(target.default)
  expect(imported).toEqual({
    '.': [],
    './cdk': ['aws-cdk-lib', 'constructs'],
    './local': [],
    './opentelemetry': ['@opentelemetry/api'],
    './testing': [],
    './testing/vitest': ['vitest'],
  })
})

it('only lib/opentelemetry imports OpenTelemetry, even dynamically or as a type', () => {
  const files = ['bin', 'cli', 'lambdas', 'lib', 'local'].flatMap((folder) =>
    readdirSync(`${root}${folder}`, { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.tsx?$/.test(file))
      .map((file) => `${folder}/${file.replaceAll(sep, '/')}`),
  )
  const importers = files.filter((file) =>
    /(?:from |import\(?\s?)'[^']*open-?telemetry/.test(readFileSync(`${root}${file}`, 'utf8')),
  )
  expect(importers.toSorted()).toEqual(['lib/opentelemetry/index.ts', 'lib/opentelemetry/open-telemetry.ts'])
})
