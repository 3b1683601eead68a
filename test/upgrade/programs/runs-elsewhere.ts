import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { transformSync } from 'esbuild'

/** Today's tree, or a release's. */
export interface Checkout {
  readonly root: string
  /** Paths from the root, such as `test/consumer/effects.int.test.ts`. */
  readonly tests: readonly string[]
}

/**
 * Whether today's suite has this integration test unchanged, or a later release has it with the same helpers. The test then
 * runs there, and a second run would only take time. It may have moved to another folder.
 * Tests of examples always run, because they try the release's own examples.
 */
export function runsElsewhere(
  path: string,
  root: string,
  today: Checkout,
  later: readonly Checkout[],
): boolean {
  if (!path.endsWith('.int.test.ts') || /^test\/(examples|recipes)\//.test(path)) return false
  const isSameIn = (other: Checkout, read: (file: string) => string): boolean =>
    other.tests.some(
      (test) => basename(test) === basename(path) && read(join(other.root, test)) === read(join(root, path)),
    )
  return isSameIn(today, readCode) || later.some((release) => isSameIn(release, readWithHelpers))
}

/** The code of a file, without its imports, comments and types. */
function readCode(file: string): string {
  const body = readFileSync(file, 'utf8').replaceAll(/^import [^']+'.+'\n/gm, '')
  return transformSync(body, { loader: 'ts', minifyWhitespace: true }).code
}

/** The code of a file, and of the helpers that it imports from its own folder or the one above. */
function readWithHelpers(file: string): string {
  const imports = readFileSync(file, 'utf8').matchAll(/^import (?!type )[^']+'(\.\/.+|\.\.\/[\w.-]+)\.js'$/gm)
  // A test can quote a function's code, whose imports start from another folder.
  const helpers = [...imports].map(([, name]) => join(dirname(file), `${name}.ts`)).filter(existsSync)
  return [readCode(file), ...helpers.map(readWithHelpers)].join('\n')
}
