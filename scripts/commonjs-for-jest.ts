import { isAbsolute, join, posix, relative, sep } from 'node:path'
import { build, type Plugin } from 'rolldown'

/** The source of each file in `dist/jest`. `testing/vitest` has none, because Jest has no use for it. */
const ENTRIES = {
  index: 'lib/index.ts',
  cdk: 'lib/cdk/index.ts',
  local: 'local/cloud/index.ts',
  opentelemetry: 'lib/opentelemetry/index.ts',
  testing: 'lib/testing/index.ts',
}

/** The dependencies that are ES modules only. Jest cannot load them either, so they are bundled. */
const BUNDLED: readonly string[] = ['p-map', 'parse-duration']

/**
 * Builds the entry points as CommonJS, because Jest uses its own module loader, which cannot require an ES module.
 * The `exports` in package.json give these files only to Jest, and to Node with Lambda's flags, which cannot either.
 * The entry points share chunks, so each class exists once.
 *
 * @returns the files that were bundled
 */
export async function buildForJest(root: string): Promise<readonly string[]> {
  const { output } = await build({
    cwd: root,
    input: ENTRIES,
    external: (specifier) =>
      !specifier.startsWith('.') && !isAbsolute(specifier) && !BUNDLED.includes(specifier),
    platform: 'node',
    // Jest has no `import.meta.resolve`. The code that calls it falls back to `require`.
    transform: { target: 'node26', define: { 'import.meta.resolve': 'undefined' } },
    plugins: [keepModuleUrls(root), readDefaultExports],
    output: {
      dir: join(root, 'dist/jest'),
      format: 'cjs',
      entryFileNames: '[name].cjs',
      chunkFileNames: 'shared-[name].cjs',
      // Jest refuses `import()` unless Node runs with an experimental flag.
      dynamicImportInCjs: false,
      // Without this mark, `import * as` gives a test a copy of the exports, and `jest.spyOn` cannot replace them.
      esModule: true,
      strict: true,
      comments: false,
    },
  })
  return output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
}

/** Gives each module the URL of its compiled ES module, so that it still finds the files next to it, such as workers. */
function keepModuleUrls(root: string): Plugin {
  return {
    name: 'keep-module-urls',
    transform: {
      filter: { code: 'import.meta.url' },
      handler(code, source) {
        const compiled = posix.join('..', ...relative(root, source).replace(/\.ts$/, '.js').split(sep))
        const url = `new URL('${compiled}', require('node:url').pathToFileURL(__filename)).href`
        return code.replaceAll('import.meta.url', url)
      },
    },
  }
}

/**
 * Rolldown treats a whole required package as its default export, as Node does. But the CommonJS build of a dual
 * package, such as fast-xml-builder, has that export in `default`. Without the `1`, rolldown's helper looks there.
 */
const readDefaultExports: Plugin = {
  name: 'read-default-exports',
  renderChunk: (code) => code.replaceAll(/(__toESM\(\w+), 1\)/g, '$1)'),
}
