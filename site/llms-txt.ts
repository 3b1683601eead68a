import { cpSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RspressPlugin } from '@rspress/core'
import { type Book, books } from './books.ts'
import { findFiles, listedPages, ROOT, read, titleOf } from './pages.ts'

/**
 * Adds llms.txt to the site: an index of the pages for coding assistants, as https://llmstxt.org describes it. The
 * Markdown files and the sources that they link to are copied to their paths in the repository, so their links work.
 */
export function llmsTxt(outDir: string): RspressPlugin {
  return {
    name: 'llms-txt',
    afterBuild: () => {
      for (const path of findFiles())
        if (statSync(ROOT + path).isFile()) cpSync(ROOT + path, join(outDir, path))
      writeFileSync(join(outDir, 'llms.txt'), index())
      checkIndex(outDir)
    },
  }
}

/** The README's opening, and a section for each book. */
function index(): string {
  const parts = [
    '# serverless-outbox',
    `> ${opening('README.md')}`,
    'Start with the [README](README.md). Every link is relative to this file, and leads to Markdown.',
    ...books().map(section),
  ]
  return `${parts.join('\n\n')}\n`
}

function section({ index, sections }: Book): string {
  const entries = [{ path: index, label: 'Index' }, ...sections.flatMap(({ entries }) => entries)]
  const lines = entries.map(({ path, label }) => {
    const [summary] = /^.+?[.?](?= |$)/.exec(opening(path)) ?? []
    return `- [${label}](${path})${summary === undefined ? '' : `: ${summary}`}`
  })
  return `## ${titleOf(index)}\n\n${lines.join('\n')}`
}

/** The paragraph below a page's title, as one line without links. Empty if the page starts with something else. */
function opening(path: string): string {
  const [, paragraph = ''] = /^# .+\n\n((?:[A-Za-z[]|\*\*|`\w).*(?:\n.+)*)/m.exec(read(path)) ?? []
  return paragraph
    .replaceAll('\n', ' ')
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .replaceAll('**', '')
}

/** @throws Error if the built index leaves out a page, or links to a file that the site lacks */
function checkIndex(outDir: string): void {
  const text = readFileSync(join(outDir, 'llms.txt'), 'utf8')
  const links = [...text.matchAll(/\]\(([^)]+)\)/g)].map(([, link = '']) => link)
  const problems = [
    ...links.filter((link) => !existsSync(join(outDir, link))).map((link) => `has a dead link to ${link}`),
    ...listedPages()
      .filter((path) => !links.includes(path))
      .map((path) => `leaves out ${path}`),
    ...(/^> \S/m.test(text) ? [] : ['has no summary: README.md needs a paragraph below its title']),
  ]
  if (problems.length > 0) throw new Error(`llms.txt ${problems.join(', ')}`)
}
