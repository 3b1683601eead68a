import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { posix, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { RspressPlugin } from '@rspress/core'

/** The repository. All other paths here are relative to it. */
export const ROOT: string = fileURLToPath(new URL('..', import.meta.url))

export const read = (path: string): string => readFileSync(ROOT + path, 'utf8')
const isMarkdown = (path: string): boolean => path.endsWith('.md')
export const routeOf = (path: string): string => `/${path.replace(/\.md$/, '')}`

/** The README is also the home page, and would be found twice. */
const NOT_SEARCHED: readonly string[] = ['README.md'].map(routeOf)

export const repositoryPages: RspressPlugin = {
  name: 'repository-pages',
  addPages: pages,
  modifySearchIndexData: (all) => {
    for (const page of all) if (NOT_SEARCHED.includes(page.routePath)) page.frontmatter = { search: false }
  },
}

/** The README, the changelog, all Markdown in docs/ but the contributors' decisions, and every file that they link to. */
export function findFiles(): string[] {
  const docs = readdirSync(`${ROOT}docs`, { recursive: true, encoding: 'utf8' })
    .filter(isMarkdown)
    .map((name) => `docs/${name.replaceAll(sep, '/')}`)
    .filter((path) => !path.startsWith('docs/decisions/'))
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

export function listedPages(): string[] {
  return findFiles().filter(isMarkdown)
}

export function titleOf(path: string): string {
  return /^# (.+)/m.exec(read(path))?.[1] ?? path
}
