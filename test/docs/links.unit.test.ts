import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { PAGES } from '../support/docs/pages.js'
import { readFileSync } from 'node:fs'
import GithubSlugger from 'github-slugger'
import { lexer, type Token, walkTokens } from 'marked'

/** What a page names of the repository, and is not there. */
function deadLinks(path: string): string[] {
  const { links, anchors, codes } = markdownPage(path)
  const dead = links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [file = '', anchor] = link.split('#')
    const target = join(dirname(path), file)
    if (file !== '' && !existsSync(target)) return true
    if (anchor === undefined) return false
    return !(file === '' ? anchors : markdownPage(target).anchors).has(anchor)
  })
  const missing = codes.filter(
    (code) => /^(?:bench|examples|lambdas|lib|scripts|test)\/[\w./-]+$/.test(code) && !existsSync(code),
  )
  return [...dead, ...missing]
}

describe('what the pages name', () => {
  it.each(PAGES)('%s: is there', (path) => {
    expect(deadLinks(path)).toEqual([])
  })

  it('each page of docs is named by another one', () => {
    const linked = PAGES.flatMap((path) =>
      markdownPage(path)
        .links.map((link) => posix.join(dirname(path), link.split('#')[0] ?? ''))
        .filter((target) => target !== path),
    )
    expect(PAGES.filter((path) => path.startsWith('docs/') && !linked.includes(path))).toEqual([])
  })

  it('finds a dead link, a dead anchor and a path that is not there', () => {
    const folder = mkdtempSync(join(tmpdir(), 'outbox-docs-'))
    try {
      const page = join(folder, 'page.md')
      writeFileSync(
        page,
        '# A `b` c\n\n[one](gone.md) [two](#gone) [three](#a-b-c) [four](page.md#a-b-c) `test/gone.ts`\n',
      )
      expect(deadLinks(page)).toEqual(['gone.md', '#gone', 'test/gone.ts'])
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})


export interface MarkdownPage {
  /** As they stand in links and pictures. */
  readonly links: readonly string[]
  /** The names that links may have after `#`, as GitHub makes them. */
  readonly anchors: ReadonlySet<string>
  /** Texts in `code` within paragraphs. */
  readonly codes: readonly string[]
}

export function markdownPage(path: string): MarkdownPage {
  const slugger = new GithubSlugger()
  const links: string[] = []
  const anchors = new Set<string>()
  const codes: string[] = []
  // What it gives is what asynchronous visitors gave.
  void walkTokens(lexer(readFileSync(path, 'utf8')), (token: Token) => {
    if (token.type === 'link' || token.type === 'image') links.push(String(token['href']))
    if (token.type === 'heading') anchors.add(slugger.slug(plainText(token)))
    if (token.type === 'codespan') codes.push(String(token['text']))
  })
  return { links, anchors, codes }
}

/** A heading without its markup, which GitHub leaves out of the name. */
function plainText(token: Token): string {
  const inner = 'tokens' in token ? token.tokens : undefined
  if (inner === undefined || inner.length === 0) return String('text' in token ? token.text : '')
  return inner.map(plainText).join('')
}
