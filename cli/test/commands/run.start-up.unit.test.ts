import { isBuiltin } from 'node:module'
import { build } from 'esbuild'
import { expect, it } from 'vitest'

const { metafile } = await build({
  entryPoints: ['bin/outbox.ts'],
  bundle: true,
  write: false,
  metafile: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
})

/** The files and packages that Node loads with these modules. `import()` is not followed. */
function loadedWith(...entries: string[]): { files: string[]; packages: string[] } {
  const files = new Set(entries)
  const packages = new Set<string>()
  for (const file of files) {
    const input = metafile.inputs[file]
    if (input === undefined) throw new Error(`The CLI does not import ${file}`)
    for (const { path, kind, external } of input.imports) {
      if (kind === 'dynamic-import' || isBuiltin(path)) continue
      if (external === true) packages.add(path)
      else files.add(path)
    }
  }
  return { files: [...files], packages: [...packages].sort() }
}

it('loads only the argument parser for --version and --help', () => {
  const { files, packages } = loadedWith('bin/outbox.ts')
  expect(packages).toEqual(['commander'])
  expect(files.length, files.join('\n')).toBeLessThanOrEqual(50)
})

// Importing them also loads Node's `fetch`, which doubles the time of --help.
it("loads none of Node's HTTP modules for --version and --help", () => {
  const imports = loadedWith('bin/outbox.ts').files.flatMap((file) => metafile.inputs[file]?.imports ?? [])
  expect(imports.filter(({ kind, path }) => kind !== 'dynamic-import' && /^node:http/.test(path))).toEqual([])
})

it('loads neither S3, the compilers nor the local cloud for status', () => {
  const { files, packages } = loadedWith(
    'cli/commands/shared/with-outbox.ts',
    'cli/commands/status/status.ts',
  )
  expect(packages.filter((name) => /s3|jiti|json-schema|powertools|cdk/.test(name))).toEqual([])
  expect(files.filter((file) => /^(local|lib\/sweeper|cli\/(replay|contracts))\//.test(file))).toEqual([])
})

it("loads the v2 bus's client only for an outbox that has one", () => {
  const commands = ['status', 'doctor', 'orphans', 'replay'].map((name) => `cli/commands/${name}/${name}.ts`)
  expect(loadedWith(...commands).packages).not.toContain('@aws-sdk/client-eventbridgev2')
})
