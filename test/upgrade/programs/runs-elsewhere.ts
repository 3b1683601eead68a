import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { type TransformOptions, transformSync } from 'esbuild'

/** Today's tree, or a release's. */
export interface Checkout {
  readonly root: string
  /** Paths from the root, such as `test/consumer/effects.int.test.ts`. */
  readonly tests: readonly string[]
}

/**
 * Whether a release's test runs anyway, so that a second run would only take time. It may have moved to another folder.
 *
 * - An integration test gives way to the same test in today's suite, or in a later release with the same set-up.
 * - A unit test, or a test of an example, only gives way to a later release, so that it still runs once against the build.
 *   That release must have the same helpers and the same example.
 */
export function runsElsewhere(
  path: string,
  root: string,
  today: Checkout,
  later: readonly Checkout[],
): boolean {
  const isSameIn = (other: Checkout, read: (root: string, test: string) => string): boolean =>
    other.tests.some(
      (test) => basename(test) === basename(path) && read(other.root, test) === read(root, path),
    )
  if (!path.endsWith('.int.test.ts') || exampleOf(path) !== undefined)
    return later.some((release) => isSameIn(release, readWithImports))
  return (
    isSameIn(today, (from, test) => readCode(join(from, test))) ||
    later.some((release) => isSameIn(release, (from, test) => readWithSetUp(join(from, test))))
  )
}

/** The folder of the example that a test runs. */
function exampleOf(test: string): string | undefined {
  const [, name] = /^test\/(?:examples\/|(?=recipes\/|orders\/))([\w-]+)/.exec(test) ?? []
  return name && join('examples', name)
}

const TRANSFORM: TransformOptions = {
  loader: 'ts',
  minifyWhitespace: true,
  // The NestJS example has decorators on parameters.
  tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
}

const codeByText = new Map<string, string>()

/** The code of a file, without its imports, comments and types. */
function readCode(file: string): string {
  const text = readFileSync(file, 'utf8').replaceAll(/^import [^']+'.+'\n/gm, '')
  const code = codeByText.get(text) ?? transformSync(text, TRANSFORM).code
  codeByText.set(text, code)
  return code
}

/** @param specifier which relative imports to follow, without their extension */
function importedFiles(file: string, specifier: RegExp): string[] {
  const imports = readFileSync(file, 'utf8').matchAll(/^import (?!type )[^']+'(.+)\.js'$/gm)
  return (
    [...imports]
      .filter(([, name = '']) => specifier.test(name))
      .map(([, name]) => join(dirname(file), `${name}.ts`))
      // A test can quote a function's code, whose imports start from another folder.
      .filter(existsSync)
  )
}

/** The code of a file, and of the helpers that it imports from its own folder or the one above. */
function readWithSetUp(file: string): string {
  return [readCode(file), ...importedFiles(file, /^(\.\/.+|\.\.\/[\w.-]+)$/).map(readWithSetUp)].join('\n')
}

/** The code of a test, of its example, and of everything that they import from the tests and the examples. */
function readWithImports(root: string, test: string): string {
  // Tests bundle an example's files by their paths, so the imports don't show which of them they use.
  const files = new Set([join(root, test), ...exampleFiles(root, test)])
  // The loop also visits what it adds.
  for (const file of files)
    for (const imported of importedFiles(file, /^\./))
      if (/^(test|examples)\b/.test(relative(root, imported))) files.add(imported)
  return [...files].map(readCode).join('\n')
}

function exampleFiles(root: string, test: string): string[] {
  const example = exampleOf(test)
  if (example === undefined) return []
  const names = readdirSync(join(root, example), { recursive: true, encoding: 'utf8' })
  return names
    .filter((name) => name.endsWith('.ts'))
    .sort()
    .map((name) => join(root, example, name))
}
