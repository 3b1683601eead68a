import {
  appendFileSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { checkOut } from '../../support/earlier-releases.js'
import { EXCEPTIONS } from './exceptions.js'

/**
 * Checks out a release, and makes its examples and tests use today's package. Returns the folder.
 *
 * The examples import the package by its name. The tests import the release's source files, so those files now forward
 * their public names to the package. A private helper that a test imports remains the release's own.
 */
export function checkOutPrograms(version: string): string {
  const folder = checkOut(version, [])
  const json = (file: string) => JSON.parse(readFileSync(join(folder, file), 'utf8'))

  const exports: Record<string, string | { readonly default: string }> = json('package.json').exports
  for (const [subpath, target] of Object.entries(exports)) {
    if (typeof target === 'string') continue
    const entry = join(folder, target.default.replace('./dist/', '').replace(/\.js$/, '.ts'))
    const statements = forwardExports(entry, `serverless-outbox${subpath.slice(1)}`)
    writeFileSync(join(folder, `exports${subpath.replace(/\W/g, '-')}.ts`), statements.join(''))
  }

  // Without a manifest and without `paths`, the package's name resolves to the build of the enclosing project.
  rmSync(join(folder, 'package.json'))
  const { compilerOptions: released, exclude } = json('tsconfig.json')
  const { paths: _, ...compilerOptions } = released
  const programs = ['spread-props', 'generic-helpers'].map((name) => `test/upgrade/programs/${name}.ts`)
  const include = ['examples', 'exports*.ts', ...programs]
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include, exclude }))

  // Some of the release's tests read a still earlier release from the history.
  symlinkSync(new URL('../../../.git', import.meta.url), join(folder, '.git'))

  applyExceptions(version, folder)
  stopIdleSweeps(folder)
  useOwnRecipes(folder)
  return folder
}

/** Returns the entry point's export statements, as they read when they forward to the package. */
function forwardExports(entry: string, specifier: string): string[] {
  const statements = readFileSync(entry, 'utf8').matchAll(/^(export (?:type )?\{[^}]*\}) from '(.+)\.js'/gm)
  return [...statements].map(([, names, path]) => {
    const file = join(dirname(entry), `${path}.ts`)
    const released = file.replace(/\.ts$/, '.released.ts')
    if (!existsSync(released)) {
      renameSync(file, released)
      writeFileSync(file, `export * from './${basename(released, '.ts')}.js'\n`)
    }
    // A name that a module exports explicitly hides the one from `export *`.
    const statement = `${names} from '${specifier}'\n`
    appendFileSync(file, statement)
    return statement
  })
}

function applyExceptions(version: string, folder: string): void {
  const edits = EXCEPTIONS.filter(({ releases }) => releases.includes(version)).flatMap(({ edits }) => edits)
  for (const [test, before, after] of edits) {
    const file = join(folder, `test/${test}.test.ts`)
    const text = readFileSync(file, 'utf8')
    const edited = typeof before === 'string' ? text.split(before).join(after) : text.replace(before, after)
    if (edited === text) throw new Error(`Expected ${test} of ${version} to contain: ${before}`)
    writeFileSync(file, edited)
  }
}

/** Up to 0.9.0, these tests find an example's files from the working directory, and would run today's recipes. */
function useOwnRecipes(folder: string): void {
  const beforePath = /(?<=entry: |config = readFileSync\(|'contracts', )(?=[`']examples\/)/
  const ownRoot = "import.meta.dirname + '/../../' + "
  for (const test of ['existing-data.int', 'frameworks.int', 'json-schema.unit']) {
    const file = join(folder, `test/recipes/${test}.test.ts`)
    if (existsSync(file)) writeFileSync(file, readFileSync(file, 'utf8').replace(beforePath, ownRoot))
  }
}

/**
 * The first releases' test of a consumer's effects lets hours pass, and the relay delivers all its events. Today's version
 * disables the sweeper's schedule, because a sweep in each of those minutes only costs time. This does the same.
 */
function stopIdleSweeps(folder: string): void {
  const file = join(folder, 'test/consumer/effects.int.test.ts')
  const withoutSweeps = `(stack, outbox) => {
    desks(stack, outbox)
    for (const node of outbox.node.findAll())
      if (node.cfnResourceType === 'AWS::Scheduler::Schedule') node.state = 'DISABLED'
  }`
  writeFileSync(file, readFileSync(file, 'utf8').replace('{}, {}, desks)', `{}, {}, ${withoutSweeps})`))
}
