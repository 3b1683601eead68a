// Runs the examples and the public API's tests of every recorded release against today's build: `npm run test:releases`.
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig, type TestProjectInlineConfiguration, type ViteUserConfig } from 'vitest/config'
import main, { TIMEOUTS } from '../../../vitest.config.js'
import { RELEASES } from '../../support/earlier-releases.js'
import { needsOwnProcess, testFiles } from '../../support/runner/test-files.js'
import { checkOutPrograms } from './check-out-programs.js'
import { type Checkout, runsElsewhere } from './runs-elsewhere.js'

/**
 * The tests of the public API and of the examples. Early releases have the consumer's tests in `inbox`. `test/patterns`
 * is left out, because it tests the manual's advice, and would add minutes for each release.
 */
const PUBLIC_TEST =
  /^test\/(event|outbox|other-libraries|consumer|inbox|testing|examples|orders|recipes)\/.+\.test\.ts$/

/** A whole run of .ci/run sets this, and leaves the older releases' tests to its step `before-release`. */
const isNewestOnly = process.env['SKIP_REPEATS'] === '1'

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

const today: Checkout = { root: here('../../..'), tests: testFiles(here('../../..')) }

const folders: string[] = []
process.once('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true })
})

const releases = RELEASES.map((version) => {
  const root = checkOutPrograms(version)
  folders.push(root)
  return { version, root, tests: testFiles(root).filter((path) => PUBLIC_TEST.test(path)) }
})

function projects(
  { version, root, tests: all }: (typeof releases)[number],
  place: number,
): TestProjectInlineConfiguration[] {
  const later = releases.slice(place + 1)
  const isNewest = later.length === 0
  if (isNewestOnly && !isNewest) return []
  const tests = all.filter((path) => !runsElsewhere(path, root, today, later))
  const mocking = tests.filter((path) => needsOwnProcess(join(root, path)))
  const setUps = ['leave-nothing-behind', 'compile-cache', 'seed', 'quick-synths', 'quick-cold-starts']
  // The tests of releases before 0.14.0 expect the real time.
  if (existsSync(join(root, 'test/support/runner/start-time.ts'))) setUps.push('start-time')
  const settings = {
    root,
    provide: { releases: releases.map((release) => ({ version: release.version, folder: release.root })) },
    // The release's folder has a new path each time, so cached bundles would only pile up.
    env: { ...main.test?.env, OUTBOX_BUNDLE_CACHE: 'off' },
    execArgv: main.test?.execArgv,
    setupFiles: setUps.map((name) => here(`../../support/runner/${name}.ts`)),
    // Node loads the build itself, as it does from a user's node_modules.
    server: { deps: { external: [here('../../../dist/')] } },
    maxWorkers: 2,
    ...TIMEOUTS,
  }
  // That file compiles the programs of all releases, and compares their exports.
  const include = isNewest ? [...tests, here('exports.release.ts')] : tests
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
