import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { PAGES } from '../support/docs/pages.js'
import { markdownPage } from './markdown-page.js'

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
