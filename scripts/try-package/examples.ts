// The docs tell users to copy files from examples/, so the package has those files. They must not affect an app.

import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join, posix, relative, sep } from 'node:path'
import { lexer, type Token, walkTokens } from 'marked'
import { copyIntoApp, runCommand, type Trial } from './trial.js'

/** A page's link or a module's import. Both paths start at the package's root. */
interface Reference {
  readonly from: string
  readonly to: string
}

/** Checks that the tarball has every example that its pages link to, and every file that an example imports. */
export async function checkExamples({ unpacked }: Trial): Promise<string> {
  const entries = await readdir(unpacked, { recursive: true, withFileTypes: true })
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(unpacked, join(parentPath, name)).replaceAll(sep, '/'))
  const missing = await findMissingExamples(unpacked, paths)
  if (missing.length > 0) throw new Error(`The package lacks files that it refers to:\n${missing.join('\n')}`)
  return `no link into examples/ is dead, and its ${paths.filter(isExample).length} files have what they import`
}

/**
 * Finds the links into examples/, and the examples' relative imports, that lead to nothing in the package.
 *
 * @param root the folder from which the files are read
 * @param paths the files of the package
 * @returns a line for each, such as `docs/writing.md: examples/orders/order.ts`
 */
export async function findMissingExamples(root: string, paths: readonly string[]): Promise<string[]> {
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
  // Most pages never mention the examples, and parsing them takes seconds.
  if (!isExample(from) && !text.includes('examples')) return []
  return (isPage ? findLinks(text) : findRelativeImports(text))
    .map((target) => ({ from, to: posix.join(posix.dirname(from), target) }))
    .filter(({ to }) => !isPage || isExample(to))
}

function isExample(path: string): boolean {
  return path.split('/')[0] === 'examples'
}

/** Returns a page's links to files and folders, without their anchors. */
function findLinks(page: string): string[] {
  const links: string[] = []
  // `walkTokens` returns the results of async callbacks, and this callback is synchronous.
  void walkTokens(lexer(page), (token: Token) => {
    if (token.type === 'link') links.push(String(token['href']).replace(/#.*/, ''))
  })
  return links.filter((link) => link !== '' && !/^[a-z]+:/.test(link))
}

/** Returns the source files that a module imports. An import of `./order.js` means `./order.ts`. */
function findRelativeImports(code: string): string[] {
  const imports = code.matchAll(/\b(?:from |import[ (])'(\.[^']+)'/g)
  return [...imports].map(([, path = '']) => path.replace(/\.js$/, '.ts'))
}

/** It has another name than `tsconfig.json`, so that the tools of later steps don't read it. */
const WHOLE_APP = 'tsconfig.whole-app.json'

/** Checks that an app's compiler reads no example, and that its test runner finds no test in the package. */
export async function checkExamplesIgnored(trial: Trial): Promise<string> {
  const { folder: cwd, repository } = trial
  const tool = (name: string): string => join(repository, 'node_modules/.bin', name)

  // Without `include`, tsc takes the whole app. An `exclude` replaces the default one, which names node_modules.
  const settings = { compilerOptions: { module: 'nodenext', types: [] }, exclude: ['cdk.out'] }
  await writeFile(join(cwd, WHOLE_APP), JSON.stringify(settings))
  await copyIntoApp(trial, 'types.ts')
  const compiled = await runCommand(tool('tsc'), ['--project', WHOLE_APP, '--listFilesOnly'], { cwd })
  if (!compiled.includes('serverless-outbox/dist/lib/index.d.ts'))
    throw new Error(`Expected tsc to read the package's types, got\n${compiled}`)
  const examples = compiled.split('\n').filter((file) => file.includes('serverless-outbox/examples/'))
  if (examples.length > 0) throw new Error(`Expected tsc to read no example, got\n${examples.join('\n')}`)

  // vitest searches node_modules if an app sets its own `exclude`. `--dir` makes it search just this package.
  const list = ['list', '--filesOnly', '--dir', 'node_modules/serverless-outbox']
  const tests = await runCommand(tool('vitest'), list, { cwd })
  if (tests !== '') throw new Error(`Expected vitest to find no test in the package, got\n${tests}`)
  return "an app's tsc reads no example, and vitest finds no test in the package"
}
