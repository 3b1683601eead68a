import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import GithubSlugger from 'github-slugger'
import { lexer, type Token, walkTokens } from 'marked'
import { describe, expect, it } from 'vitest'
import { PAGES } from '../support/docs/pages.js'

/** Lists the links, anchors and repository paths on a page that do not exist. */
function deadLinks(path: string): string[] {
  const { links, anchors, codes } = parsePage(path)
  const dead = links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [file = '', anchor] = link.split('#')
    const target = join(dirname(path), file)
    if (file !== '' && !existsSync(target)) return true
    if (anchor === undefined) return false
    return !(file === '' ? anchors : parsePage(target).anchors).has(anchor)
  })
  const missing = codes.filter(
    (code) =>
      /^(?:bench|cli|examples|lambdas|lib|local|scripts|test)\/[\w./-]+$/.test(code) && !existsSync(code),
  )
  return [...dead, ...missing]
}

describe('links in the docs', () => {
  it.each(PAGES)('%s has no dead links or paths', (path) => {
    expect(deadLinks(path)).toEqual([])
  })

  it('every page in docs/ is linked from another page', () => {
    const linked = PAGES.flatMap((path) =>
      parsePage(path)
        .links.map((link) => posix.join(dirname(path), link.split('#')[0] ?? ''))
        .filter((target) => target !== path),
    )
    expect(PAGES.filter((path) => path.startsWith('docs/') && !linked.includes(path))).toEqual([])
  })
})

interface MarkdownPage {
  /** The targets of links and images. */
  readonly links: readonly string[]
  /** The anchors that GitHub generates for the headings. */
  readonly anchors: ReadonlySet<string>
  /** The contents of inline code spans. */
  readonly codes: readonly string[]
}

function parsePage(path: string): MarkdownPage {
  const slugger = new GithubSlugger()
  const links: string[] = []
  const anchors = new Set<string>()
  const codes: string[] = []
  // `walkTokens` returns the results of async callbacks, and this callback is synchronous.
  void walkTokens(lexer(readFileSync(path, 'utf8')), (token: Token) => {
    if (token.type === 'link' || token.type === 'image') links.push(String(token['href']))
    if (token.type === 'heading') anchors.add(slugger.slug(plainText(token)))
    if (token.type === 'codespan') codes.push(String(token['text']))
  })
  return { links, anchors, codes }
}

/** Removes a heading's markup, as GitHub does for the anchor. */
function plainText(token: Token): string {
  const inner = 'tokens' in token ? token.tokens : undefined
  if (inner === undefined || inner.length === 0) return String('text' in token ? token.text : '')
  return inner.map(plainText).join('')
}
