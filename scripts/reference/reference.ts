import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { commandsPage } from './commands.js'
import { jsonOutputPage, unknownEventsPage, warningsPage } from './lists.js'
import { Page } from './page.js'
import { PublicApi } from './public-api.js'
import { WRITTEN_REFERENCE } from './written-pages.js'

export interface Reference {
  /** Markdown, by path. */
  readonly pages: ReadonlyMap<string, string>
  /** Exported names and their public members without a docstring: `OutboxOptions.source`. */
  readonly undocumented: readonly string[]
}

/** A page that does not come from docstrings, with its line in the list of contents. */
export interface ListPage {
  readonly page: string
  readonly name: string
  readonly about: string
  readonly markdown: string
}

/** The lists of this package's flags, JSON fields, reasons and warnings. */
export async function listPages(): Promise<readonly ListPage[]> {
  return [
    {
      page: 'commands.md',
      name: 'Flags',
      about: 'The arguments and flags of each command.',
      markdown: await commandsPage(),
    },
    {
      page: 'json-output.md',
      name: 'JSON output',
      about: 'The fields that each command prints with `--json`.',
      markdown: jsonOutputPage(),
    },
    {
      page: 'unknown-events.md',
      name: 'Unknown events',
      about: 'The reasons why `verify` cannot tell what became of an event.',
      markdown: unknownEventsPage(),
    },
    {
      page: 'warnings.md',
      name: 'Warnings',
      about: 'The code of each `OutboxWarning`.',
      markdown: warningsPage(),
    },
  ]
}

/** Builds the API reference from the docstrings of the package in `folder`. Page paths are relative to that folder. */
export function reference(folder: string, lists: readonly ListPage[] = []): Reference {
  const api = new PublicApi(entryFiles(folder))
  const pages = api.entryPoints.map((entryPoint) => ({ ...entryPoint, content: new Page(entryPoint, api) }))
  const all = [...pages.map((one) => ({ ...one, markdown: one.content.markdown })), ...lists]
  const contents = [...all, ...WRITTEN_REFERENCE].map(
    ({ name, page, about }) => `- [${name}](${page}): ${about}`,
  )
  const files = ['README.md', ...all.map(({ page }) => page)]
  const texts = formatted([
    `# API reference\n\n${contents.join('\n')}`,
    ...all.map(({ markdown }) => markdown),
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
function formatted(pages: readonly string[]): readonly string[] {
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
