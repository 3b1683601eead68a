import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { posix, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { RspressPlugin, Sidebar, SidebarGroup, SidebarItem } from '@rspress/core'

/** The repository. All other paths here are relative to it. */
export const ROOT: string = fileURLToPath(new URL('..', import.meta.url))

export const read = (path: string): string => readFileSync(ROOT + path, 'utf8')
const isMarkdown = (path: string): boolean => path.endsWith('.md')
const routeOf = (path: string): string => `/${path.replace(/\.md$/, '')}`

/** The README is also the home page, and would be found twice. Old upgrade steps would hide today's answers. */
const NOT_SEARCHED: readonly string[] = ['README.md', 'docs/older-releases.md'].map(routeOf)

export const repositoryPages: RspressPlugin = {
  name: 'repository-pages',
  addPages: pages,
  modifySearchIndexData: (all) => {
    for (const page of all) if (NOT_SEARCHED.includes(page.routePath)) page.frontmatter = { search: false }
  },
}

/** The README, the changelog, all Markdown in docs/, and every file that they link to. */
export function findFiles(): string[] {
  const docs = readdirSync(`${ROOT}docs`, { recursive: true, encoding: 'utf8' })
    .filter(isMarkdown)
    .map((name) => `docs/${name.replaceAll(sep, '/')}`)
  const files = new Set(['README.md', 'CHANGELOG.md', ...docs.toSorted()])
  for (const file of files)
    if (isMarkdown(file)) for (const target of linkedFiles(read(file), posix.dirname(file))) files.add(target)
  return [...files]
}

/** Leaves out pictures and dead links. The generator copies the former and reports the latter. */
function linkedFiles(markdown: string, folder: string): string[] {
  return [...markdown.matchAll(/(?<!!)\[[^\]]*\]\(([^#)\s]+)/g)]
    .map(([, link = '']) => posix.join(folder, link, '.'))
    .filter((path) => !path.startsWith('..') && existsSync(ROOT + path))
}

/** Each page's address is its path in the repository, so the same relative links work here and on GitHub. */
function pages(): { routePath: string; filepath?: string; content?: string }[] {
  const found = findFiles().map((path) => ({
    routePath: routeOf(path),
    ...(isMarkdown(path) ? { filepath: ROOT + path } : { content: sourcePage(path) }),
  }))
  return [{ routePath: '/', filepath: `${ROOT}README.md` }, ...found]
}

/** Shows a source file, or the names in a folder. */
function sourcePage(path: string): string {
  const text = statSync(ROOT + path).isDirectory() ? readdirSync(ROOT + path).join('\n') : read(path)
  const language = /\.([jt]sx?|json|ya?ml)$/.exec(path)?.[1] ?? 'text'
  return `---\nsearch: false\n---\n\n# ${path}\n\n~~~~${language}\n${text.trimEnd()}\n~~~~\n`
}

/** The page that introduces each folder. */
const FOLDER_INDEXES: Readonly<Record<string, string>> = {
  'docs/recipes/': 'docs/cookbook.md',
  'docs/local-cloud/': 'docs/local-cloud/README.md',
  'docs/reference/': 'docs/reference/README.md',
  'docs/decisions/': 'docs/decisions/README.md',
}

/**
 * The guide, in the order of its file names. Then one group for each section of the list of pages, one for each
 * other folder in docs/, and one for the rest. The list's last section is the appendix, which stays last.
 */
export function groups(): [guide: SidebarGroup, ...rest: SidebarGroup[]] {
  const unlisted = new Set(listedPages().filter((path) => path !== 'README.md'))
  const take = (paths: readonly string[]): SidebarItem[] =>
    paths.filter((path) => unlisted.delete(path)).map(itemOf)
  const takeFolder = (folder: string): SidebarItem[] =>
    take([...unlisted].filter((path) => path.startsWith(folder)))

  const guide = { text: 'Guide', items: takeFolder('docs/guide/') }
  const folders = Object.entries(FOLDER_INDEXES).map(([folder, index]) => {
    unlisted.delete(index)
    return { ...itemOf(index), items: takeFolder(folder) }
  })
  const sections = read('docs/README.md').split(/^## /m).slice(1)
  const last = sections.pop() ?? ''
  for (const path of linkedFiles(last, 'docs')) unlisted.delete(path)
  const topics = sections.map((section) => ({
    text: headingOf(section),
    items: take(linkedFiles(section, 'docs')),
  }))
  const rest = [...topics, ...folders, { text: 'More', items: take([...unlisted]) }, appendix(last)]
  return [guide, ...rest.filter(({ items }) => items.length > 0)]
}

const headingOf = (section: string): string => section.slice(0, section.search(/$/m))

/**
 * Names each page by the condition under which a reader needs it.
 * @throws Error for an entry that is not written as `- <condition>: [<title>](<page>)`
 */
function appendix(section: string): SidebarGroup {
  const items = (section.match(/^- .*/gm) ?? []).map((entry) => {
    const [, condition, page] = /^- ([^[]+): \[.+\]\((.+\.md)\)$/.exec(entry) ?? []
    if (condition === undefined)
      throw new Error(`Expected "- <condition>: <link>" in the appendix of docs/README.md, got "${entry}"`)
    return { text: condition, link: routeOf(`docs/${page}`) }
  })
  return { text: headingOf(section), items }
}

/** Shows the guide, and folds the rest. */
export function sidebar(): Sidebar[string] {
  const [guide, ...rest] = groups()
  return [
    { sectionHeaderText: guide.text },
    ...guide.items,
    { sectionHeaderText: 'Reference' },
    ...rest.map((group) => ({ ...group, collapsed: true })),
  ]
}

/** All pages, except those that only keep an earlier release's links alive. */
export function listedPages(): string[] {
  return findFiles().filter((path) => isMarkdown(path) && !itemOf(path).text.endsWith(' has moved'))
}

function itemOf(path: string): SidebarItem {
  return { text: /^# (.+)/m.exec(read(path))?.[1] ?? path, link: routeOf(path) }
}
