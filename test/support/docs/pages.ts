import { readdirSync, readFileSync } from 'node:fs'
import { isGenerated } from '../../../scripts/reference/written-pages.js'

/** The paths of all pages, with forward slashes on every system. */
export const PAGES: readonly string[] = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  'bench/README.md',
  'bench/money/README.md',
  'cli/README.md',
  'lib/README.md',
  'local/README.md',
  ...markdownIn('docs'),
  ...markdownIn('examples'),
  ...markdownIn('test'),
]

/** Skips node_modules, because an example can have its own. */
function markdownIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules')
    .flatMap((entry) => {
      const path = `${folder}/${entry.name}`
      return entry.isDirectory() ? markdownIn(path) : [path]
    })
    .filter((path) => path.endsWith('.md'))
    .toSorted()
}

/** All pages except the generated ones in `docs/reference`. */
export const WRITTEN_PAGES: readonly string[] = PAGES.filter((path) => !isGenerated(path))

/** The README of a recipe, whose code blocks are quotes from the files beside it. */
export function isRecipe(path: string): boolean {
  return /^examples\/(recipes\/[\w-]+|nestjs)\/README\.md$/.test(path)
}

/** A fenced block of a page. */
export interface CodeBlock {
  /** The number of its first line of code, counted from 1. */
  readonly line: number
  /** The text after the opening fence, such as `ts` or `sh`. It can be empty. */
  readonly language: string
  /** The code, without any list indentation. It ends with a line feed. */
  readonly code: string
  /** The text since the previous block or heading. */
  readonly before: string
  /** The file that the block shows, if the text before it ends with "in `name`:". */
  readonly file?: string | undefined
}

const FENCE = /^( *)```(\w*)\n((?:.*\n)*?)\1```$/gm
const LAST_HEADING = /\n#+ .*\n(?![\s\S]*\n#+ )/
const FILE = /\bin `([\w./-]+)`:$/i

export function codeBlocks(path: string): readonly CodeBlock[] {
  const page = readFileSync(path, 'utf8')
  let end = 0
  return [...page.matchAll(FENCE)].map((match) => {
    const [whole, indent = '', language = '', code = ''] = match
    const text = page.slice(end, match.index)
    const before = text.slice(text.search(LAST_HEADING) + 1).trim()
    end = match.index + whole.length
    return {
      line: page.slice(0, match.index).split('\n').length + 1,
      language,
      code: code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
      before,
      file: FILE.exec(before)?.[1],
    }
  })
}
