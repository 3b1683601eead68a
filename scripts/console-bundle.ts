import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { build } from 'esbuild'

const PAGE = 'cli/console/page'

/** Preact is part of the bundle, and its licence requires this notice. */
const PREACT = '/* Preact: MIT licence, Copyright (c) 2015-present Jason Miller */'

export interface ConsoleBundle {
  /** The files of the page, by name, as `outbox local` serves them. */
  readonly files: ReadonlyMap<string, string | Uint8Array>
  /** The files that were bundled. */
  readonly inputs: readonly string[]
}

export async function consoleBundle(root: string): Promise<ConsoleBundle> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [`${PAGE}/page.tsx`, `${PAGE}/page.css`],
    outdir: '.',
    bundle: true,
    write: false,
    metafile: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    minify: true,
    banner: { js: PREACT },
    legalComments: 'none',
    logLevel: 'warning',
  })
  const files = new Map<string, string | Uint8Array>()
  for (const { path, contents } of outputFiles) files.set(basename(path), contents)
  for (const name of ['index.html', 'icon.svg']) files.set(name, await readFile(join(root, PAGE, name)))
  return { files, inputs: Object.keys(metafile.inputs) }
}
