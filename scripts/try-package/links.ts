// Users read the docs in node_modules too. So a page may link only to files of the package, and names any other by its path.

import { readdir, readFile } from 'node:fs/promises'
import { join, posix, relative, sep } from 'node:path'
import { lexer, type Token, walkTokens } from 'marked'
import type { Trial } from './trial.js'

/** A page's link or a module's import. Both paths start at the package's root. */
interface Reference {
  readonly from: string
  readonly to: string
}

/** Checks that the tarball has every file that its pages link to, and every file that an example imports. */
export async function checkLinks({ unpacked }: Trial): Promise<string> {
  const entries = await readdir(unpacked, { recursive: true, withFileTypes: true })
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(unpacked, join(parentPath, name)).replaceAll(sep, '/'))
  const missing = await findMissingFiles(unpacked, paths)
  if (missing.length > 0) throw new Error(`The package lacks files that it refers to:\n${missing.join('\n')}`)
  return `no relative link is dead, and the examples' ${paths.filter(isExample).length} files have what they import`
}

/**
 * Finds the pages' relative links, and the examples' relative imports, that lead to nothing in the package.
 *
 * @param root the folder from which the files are read
 * @param paths the files of the package
 * @returns a line for each, such as `docs/writing.md: examples/orders/order.ts`
 */
export async function findMissingFiles(root: string, paths: readonly string[]): Promise<string[]> {
  const references = await Promise.all(paths.map((path) => readReferences(root, path)))
  return references
    .flat()
    .filter(({ to }) => !paths.some((path) => path === to || path.startsWith(posix.join(to, '/'))))
    .map(({ from, to }) => `${from}: ${to}`)
}

async function readReferences(root: string, from: string): Promise<Reference[]> {
  const isPage = from.endsWith('.md')
  if (!isPage && !(isExample(from) && from.endsWith('.ts'))) return []
  const text = await readFile(join(root, from), 'utf8')
  return (isPage ? findLinks(text) : findRelativeImports(text)).map((target) => ({
    from,
    to: posix.join(posix.dirname(from), target),
  }))
}

function isExample(path: string): boolean {
  return path.split('/')[0] === 'examples'
}

/** Returns a page's links to files, folders and images, without their anchors. */
function findLinks(page: string): string[] {
  const links: string[] = []
  // `walkTokens` returns the results of async callbacks, and this callback is synchronous.
  void walkTokens(lexer(page), (token: Token) => {
    if (token.type === 'link' || token.type === 'image') links.push(String(token['href']).replace(/#.*/, ''))
  })
  return links.filter((link) => link !== '' && !/^[a-z]+:/.test(link))
}

/** Returns the source files that a module imports. An import of `./order.js` means `./order.ts`. */
function findRelativeImports(code: string): string[] {
  const imports = code.matchAll(/\b(?:from |import[ (])'(\.[^']+)'/g)
  return [...imports].map(([, path = '']) => path.replace(/\.js$/, '.ts'))
}
