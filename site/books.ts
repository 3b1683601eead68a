// Makes the site's navigation from the indexes of the manual and the examples.

import { posix } from 'node:path'
import type { NavItem, Sidebar, SidebarGroup, SidebarItem } from '@rspress/core'
import { listedPages, read, routeOf, titleOf } from './pages.ts'

const BOOK_INDEXES = ['docs/README.md', 'examples/README.md'] as const
const REFERENCE_INDEX = 'docs/reference/README.md'

interface Entry {
  readonly path: string
  readonly label: string
}

interface Section {
  readonly title: string
  readonly entries: readonly Entry[]
}

/** An index, and the pages in its sidebar. */
export interface Book {
  readonly index: string
  readonly sections: readonly Section[]
}

/** The manual, the examples, and then the reference, which also gets all pages that no index lists. */
export function books(): Book[] {
  const indexed = BOOK_INDEXES.map(readBook)
  const taken = new Set(['README.md', REFERENCE_INDEX, ...indexed.flatMap(pagesOf)])
  const take = (title: string, folder: string): Section => {
    // A folder's own index comes first.
    const all = new Set([`${folder}README.md`, ...listedPages()])
    const paths = [...all].filter((path) => path.startsWith(folder) && !taken.has(path))
    for (const path of paths) taken.add(path)
    return { title, entries: paths.map((path) => ({ path, label: titleOf(path) })) }
  }
  const sections = [take('Reference', 'docs/reference/'), take('More', '')]
  return [...indexed, { index: REFERENCE_INDEX, sections }]
}

/** Each section has the whole pages that it links to. The index's opening links to the other books. */
function readBook(index: string): Book {
  const [, ...texts] = read(index).split(/^## /m)
  const sections = texts.map((text) => ({
    title: text.slice(0, text.indexOf('\n')),
    entries: entriesIn(text, index),
  }))
  return { index, sections }
}

function entriesIn(text: string, index: string): Entry[] {
  return [...text.matchAll(/\]\(([^#)]+\.md)\)/g)].map(([, link = '']) => {
    const path = posix.join(posix.dirname(index), link)
    return { path, label: titleOf(path) }
  })
}

function pagesOf({ index, sections }: Book): string[] {
  return [index, ...sections.flatMap(({ entries }) => entries.map(({ path }) => path))]
}

export function navigation(): NavItem[] {
  return books().map((book) => ({
    text: titleOf(book.index),
    link: routeOf(book.index),
    activeMatch: `(${pagesOf(book).map(routeOf).join('|')})(\\.html)?$`,
  }))
}

/** Each page shows its book's sidebar, and the home page shows the manual's. */
export function sidebars(): Sidebar {
  const byRoute: Sidebar = {}
  for (const book of books()) {
    const sidebar = [itemOf({ path: book.index, label: titleOf(book.index) }), ...book.sections.map(groupOf)]
    byRoute['/'] ??= sidebar
    for (const path of pagesOf(book)) byRoute[routeOf(path)] ??= sidebar
  }
  return byRoute
}

function groupOf({ title, entries }: Section): SidebarGroup {
  return { text: title, items: entries.map(itemOf), collapsed: false }
}

function itemOf({ path, label }: Entry): SidebarItem {
  return { text: label, link: routeOf(path) }
}
