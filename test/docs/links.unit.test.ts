import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import GithubSlugger from 'github-slugger'
import { lexer, type Token, walkTokens } from 'marked'
import { describe, expect, it } from 'vitest'
import { PAGES } from '../support/docs/pages.js'

/** These have an index of their own. */
const OUTSIDE_THE_MANUAL = /^docs\/(decisions|reference)\//

/** @param link a path from the folder of `page`, an anchor, or both */
function isDead(link: string, page: string, anchors: ReadonlySet<string> = new Set()): boolean {
  const [file = '', anchor] = link.split('#')
  const target = join(dirname(page), file)
  if (file !== '' && !existsSync(target)) return true
  if (anchor === undefined) return false
  return !(file === '' ? anchors : parsePage(target).anchors).has(anchor)
}

/** Lists the links, anchors and repository paths on a page that do not exist. */
function deadLinks(path: string): string[] {
  const { links, anchors, codes } = parsePage(path)
  const dead = links.filter((link) => !/^[a-z]+:/.test(link) && isDead(link, path, anchors))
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

  it.each([
    ['docs/README.md', (path) => path.startsWith('docs/') && !OUTSIDE_THE_MANUAL.test(path)],
    ['examples/README.md', (path) => path.startsWith('examples/')],
  ])('the index %s lists every page of its folder', (index, isInFolder) => {
    const listed = parsePage(index).links.map((link) => posix.join(dirname(index), link))
    expect(PAGES.filter(isInFolder).filter((path) => !listed.includes(path))).toEqual([index])
  })
})

describe('links from the code to the docs', () => {
  const dead = (links: readonly string[]): string[] => links.filter((link) => isDead(link, 'README.md'))

  // An anchor that ends in a variable counts as dead, so write each link out. Only an alarm's description adds
  // its own anchor, which test/cdk/monitoring/alarms.runbook.unit.test.ts checks.
  it('lead to a page and a heading', () => {
    const links = sourceFiles().flatMap(
      (path) =>
        readFileSync(path, 'utf8').match(/(?<![\w/])(?:docs|examples)\/[\w/-]+\.md(?:#[\w$-]*)?/g) ?? [],
    )
    expect(links).toContain('docs/operations.md#consumer-crashing')
    expect(dead([...new Set(links)])).toEqual([])
  })
})

function sourceFiles(): string[] {
  return ['bin', 'cli', 'lambdas', 'lib', 'local'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !/^test\b/.test(name))
      .map((name) => join(folder, name)),
  )
}

interface MarkdownPage {
  /** The targets of links and images. */
  readonly links: readonly string[]
  /** The anchors that GitHub generates for the headings. */
  readonly anchors: ReadonlySet<string>
  /** The contents of inline code spans. */
  readonly codes: readonly string[]
}

/** Hundreds of links lead to the same few pages. */
const parsed = new Map<string, MarkdownPage>()

function parsePage(path: string): MarkdownPage {
  const known = parsed.get(path)
  if (known !== undefined) return known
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
  const page = { links, anchors, codes }
  parsed.set(path, page)
  return page
}

/** Removes a heading's markup, as GitHub does for the anchor. */
function plainText(token: Token): string {
  const inner = 'tokens' in token ? token.tokens : undefined
  if (inner === undefined || inner.length === 0) return String('text' in token ? token.text : '')
  return inner.map(plainText).join('')
}
