import { readdirSync } from 'node:fs'
import { join, parse } from 'node:path'
import { build, type Metafile, type Plugin } from 'esbuild'

export interface HandlerBundle {
  readonly code: Uint8Array
  readonly sourceMap: Uint8Array
  readonly metafile: Metafile
  /** The files that were bundled. The metafile also lists a plugin's module, which is not a file. */
  readonly files: readonly string[]
}

/** The source file of each function that the package ships, by name. The two that need the command's code are in `cli`. */
export function handlerEntryPoints(root: string): ReadonlyMap<string, string> {
  const files = readdirSync(join(root, 'lambdas')).filter((file) => file.endsWith('.ts'))
  return new Map([
    ...files.map((file) => [parse(file).name, `lambdas/${file}`] as const),
    ['verifier', 'cli/verifier/handler.ts'],
    ['probe', 'cli/accept/probe/handler.ts'],
  ])
}

const PLUGIN_NAMESPACE = 'required'

/**
 * Turns the SDK's `import 'node:http'` into a `require`. An import reads every export, and the `WebSocket`
 * export loads all of `fetch`'s code, which no function uses.
 */
const requireHttp: Plugin = {
  name: 'require-http',
  setup(bundler) {
    bundler.onResolve({ filter: /^(node:)?http$/ }, ({ kind }) =>
      kind === 'require-call' ? undefined : { path: 'http', namespace: PLUGIN_NAMESPACE },
    )
    bundler.onLoad({ filter: /^/, namespace: PLUGIN_NAMESPACE }, () => ({
      contents: "module.exports = require('node:http')",
    }))
  },
}

/** Bundles one entry point for Lambda. The same sources produce the same bytes on any machine. */
export async function handlerBundle(root: string, entryPoint: string): Promise<HandlerBundle> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [entryPoint],
    outfile: 'index.mjs',
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    // The SDK is bundled, because the version in Lambda's runtime changes without notice.
    packages: 'bundle',
    mainFields: ['module', 'main'],
    plugins: [requireHttp],
    // `keepNames` is off because it costs CPU for every closure. So each error class has to set its own `name`.
    minify: true,
    // The bundle does not link to the map, because decoding it would slow every cold start that logs a stack trace.
    sourcemap: 'external',
    sourcesContent: false,
    legalComments: 'none',
    logLevel: 'warning',
    // CommonJS dependencies call `require` for Node's built-in modules, but an ES module has no `require`.
    banner: {
      js: "import{createRequire as outboxCreateRequire}from'node:module';const require=outboxCreateRequire(import.meta.url);",
    },
  })
  const file = (suffix: string): Uint8Array => {
    const found = outputFiles.find(({ path }) => path.endsWith(suffix))
    if (found === undefined) throw new Error(`esbuild wrote no ${suffix} for ${entryPoint}`)
    return found.contents
  }
  const files = Object.keys(metafile.inputs).filter((input) => !input.startsWith(`${PLUGIN_NAMESPACE}:`))
  return { code: file('index.mjs'), sourceMap: file('index.mjs.map'), metafile, files }
}
