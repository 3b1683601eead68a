// Runs the examples and the public API's tests of every recorded release against today's build: `npm run test:releases`.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'
import { defineConfig, type TestProjectInlineConfiguration, type ViteUserConfig } from 'vitest/config'
import main from '../../../vitest.config.js'
import { RELEASES } from '../../support/earlier-releases.js'
import { needsOwnProcess, testFiles } from '../../support/runner/test-files.js'
import { checkOutPrograms } from './check-out-programs.js'

/** The tests of the public API and of the examples. Early releases have the consumer's tests in `inbox`. */
const PUBLIC_TEST =
  /^test\/(event|outbox|other-libraries|consumer|inbox|testing|examples|orders|recipes)\/.+\.test\.ts$/

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** The code of a file, without its imports, comments and types. */
function codeOf(file: string): string {
  const body = readFileSync(file, 'utf8').replaceAll(/^import [^']+'.+'\n/gm, '')
  return transformSync(body, { loader: 'ts', minifyWhitespace: true }).code
}

/** The code of a file, and of the helpers that it imports from its own folder. */
function programOf(file: string): string {
  const imports = [...readFileSync(file, 'utf8').matchAll(/^import (?!type )[^']+'(\.\/.+)\.js'$/gm)]
  // A test can quote a function's code, whose imports start from another folder.
  const helpers = imports.map(([, name]) => join(dirname(file), `${name}.ts`)).filter(existsSync)
  return [codeOf(file), ...helpers.map(programOf)].join('\n')
}

/**
 * Whether today's suite has this integration test unchanged, or a later release has it with the same helpers. It then runs
 * there, and a second run would only take time. Tests of examples always run, because they try the release's own examples.
 */
function runsElsewhere(path: string, root: string, laterRoots: readonly string[]): boolean {
  if (!path.endsWith('.int.test.ts') || /^test\/(examples|recipes)\//.test(path)) return false
  const isSameIn = (other: string, read: (file: string) => string): boolean =>
    existsSync(join(other, path)) && read(join(other, path)) === read(join(root, path))
  return isSameIn(here('../../..'), codeOf) || laterRoots.some((later) => isSameIn(later, programOf))
}

const releases = RELEASES.map((version) => {
  const root = checkOutPrograms(version)
  process.once('exit', () => rmSync(root, { recursive: true, force: true }))
  return { version, root }
})

function projects(
  { version, root }: (typeof releases)[number],
  place: number,
): TestProjectInlineConfiguration[] {
  const laterRoots = releases.slice(place + 1).map((later) => later.root)
  const tests = testFiles(root).filter(
    (path) => PUBLIC_TEST.test(path) && !runsElsewhere(path, root, laterRoots),
  )
  const mocking = tests.filter((path) => needsOwnProcess(join(root, path)))
  const settings = {
    root,
    provide: { releaseFolder: root },
    // The release's folder has a new path each time, so cached bundles would only pile up.
    env: { ...main.test?.env, OUTBOX_BUNDLE_CACHE: 'off' },
    execArgv: main.test?.execArgv,
    setupFiles: ['leave-nothing-behind', 'seed', 'quick-synths', 'quick-cold-starts'].map((name) =>
      here(`../../support/runner/${name}.ts`),
    ),
    // Node loads the build itself, as it does from a user's node_modules.
    server: { deps: { external: [here('../../../dist/')] } },
    maxWorkers: 2,
    testTimeout: 120_000,
    hookTimeout: 120_000,
  }
  const include = [...tests, here('exports.release.ts')]
  return [
    { test: { ...settings, name: version, include, exclude: mocking, isolate: false } },
    { test: { ...settings, name: `${version}-isolated`, include: mocking } },
  ]
}

const config: ViteUserConfig = defineConfig({
  test: {
    reporters: main.test?.reporters,
    outputFile: main.test?.outputFile,
    projects: releases.flatMap(projects),
  },
})

export default config
