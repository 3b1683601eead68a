import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Page } from './page.js'
import { PublicApi } from './public-api.js'

export interface Reference {
  /** Markdown, by path. */
  readonly pages: ReadonlyMap<string, string>
  /** Exported names and their public members without a docstring: `OutboxOptions.source`. */
  readonly undocumented: readonly string[]
}

/** Builds the API reference from the docstrings of the package in `folder`. Page paths are relative to that folder. */
export function reference(folder: string): Reference {
  const api = new PublicApi(entryFiles(folder))
  const pages = api.entryPoints.map((entryPoint) => ({ ...entryPoint, content: new Page(entryPoint, api) }))
  const contents = pages.map(({ name, page, about }) => `- [${name}](${page}): ${about}`)
  const files = ['README.md', ...pages.map(({ page }) => page)]
  const texts = formatted([
    `# API reference\n\n${contents.join('\n')}`,
    ...pages.map(({ content }) => content.markdown),
  ])
  return {
    pages: new Map(files.map((file, index) => [`docs/reference/${file}`, texts[index] ?? ''])),
    undocumented: pages.flatMap(({ content }) => content.undocumented),
  }
}

/** The source of each path that package.json exports. */
function entryFiles(folder: string): Record<string, string> {
  const { name, exports }: Manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const entries = Object.entries(exports).flatMap(([path, target]) =>
    typeof target === 'string'
      ? []
      : [[name + path.slice(1), join(folder, target.default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'))]],
  )
  return Object.fromEntries(entries)
}

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>
}

const biome = createRequire(import.meta.url).resolve('@biomejs/biome/bin/biome')
const BORDER = '<!-- The next page. -->'

/** Formats Markdown pages and their code as `npm run format` does. It uses one call, because Biome is slow to start. */
export function formatted(pages: readonly string[]): readonly string[] {
  const text = execFileSync(
    process.execPath,
    [biome, 'format', '--stdin-file-path=docs/reference/pages.md'],
    {
      input: pages.join(`\n\n${BORDER}\n\n`),
      encoding: 'utf8',
    },
  )
  return text.split(BORDER).map((page) => `${page.trim()}\n`)
}
