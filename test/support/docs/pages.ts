import { readdirSync, readFileSync } from 'node:fs'
import { sep } from 'node:path'

/** All pages, by their paths. They have forward slashes on every system. */
export const PAGES: readonly string[] = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  'lib/README.md',
  'local/README.md',
  ...markdownIn('docs'),
  ...markdownIn('examples'),
]

function markdownIn(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  return names
    .filter((name) => name.endsWith('.md'))
    .map((name) => `${folder}/${name.replaceAll(sep, '/')}`)
    .toSorted()
}

/** Pages that people write; `docs/reference` is made from the sources. */
export const WRITTEN_PAGES: readonly string[] = PAGES.filter((path) => !path.startsWith('docs/reference/'))

/** A fenced block of a page. */
export interface CodeBlock {
  /** Its first line of code, from 1. */
  readonly line: number
  /** What stands after the fence: `ts`, `sh`, or nothing. */
  readonly language: string
  /** Without the indentation that the block has in a list, and with a line feed at its end. */
  readonly code: string
  /** The text between the block before, or the heading, and this one. */
  readonly before: string
  /** The name of the file that the block is: the text before it ends in "in `name`:". */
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
