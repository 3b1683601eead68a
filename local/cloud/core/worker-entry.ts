import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** What to start a worker from: a file, or JavaScript text. */
export type WorkerEntry = { readonly file: string } | { readonly code: string }

const entries = new Map<string, Promise<WorkerEntry>>()

/**
 * Returns a worker's entry point as JavaScript. When the project runs from its TypeScript sources, the entry is bundled
 * in memory. A TypeScript loader in the worker would change how other modules load there, and would slow down every
 * start.
 * @param compiled the URL of the compiled file: `new URL('./worker.js', import.meta.url)`
 */
export function workerEntry(compiled: URL): Promise<WorkerEntry> {
  const known = entries.get(compiled.href)
  if (known !== undefined) return known
  const entry = findEntry(fileURLToPath(compiled))
  entries.set(compiled.href, entry)
  return entry
}

async function findEntry(file: string): Promise<WorkerEntry> {
  if (existsSync(file)) return { file }
  const { build } = await import('esbuild')
  const { outputFiles } = await build({
    entryPoints: [file.replace(/\.js$/, '.ts')],
    bundle: true,
    write: false,
    platform: 'node',
    // The bundle's names must not become globals of the worker, because a function may use the same names.
    format: 'iife',
    target: 'node26',
  })
  return { code: outputFiles.map(({ text }) => text).join('') }
}
