// Runs the examples and the public API's tests of every recorded release against today's build: `npm run test:releases`.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig, type TestProjectInlineConfiguration, type ViteUserConfig } from 'vitest/config'
import main from '../../../vitest.config.js'
import { RELEASES } from '../../support/earlier-releases.js'
import { needsOwnProcess, testFiles } from '../../support/runner/test-files.js'
import { checkOutPrograms } from './check-out-programs.js'

/** The tests of the public API and of the examples. Early releases have the consumer's tests in `inbox`. */
const PUBLIC_TEST =
  /^test\/(event|outbox|other-libraries|consumer|inbox|testing|examples|orders|recipes)\/.+\.test\.ts$/

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/**
 * Whether today's suite has this integration test unchanged, apart from its imports. It then runs there, and a second run
 * would only take time. Tests of examples always run, because the release's own examples are what they try.
 */
function isStillInSuite(root: string, path: string): boolean {
  const today = here(`../../../${path}`)
  if (!path.endsWith('.int.test.ts') || /^test\/(examples|recipes)\//.test(path) || !existsSync(today))
    return false
  const body = (file: string): string => readFileSync(file, 'utf8').replaceAll(/^import [^']+'.+'\n/gm, '')
  return body(today) === body(join(root, path))
}

function projects(version: string): TestProjectInlineConfiguration[] {
  const root = checkOutPrograms(version)
  process.once('exit', () => rmSync(root, { recursive: true, force: true }))
  const tests = testFiles(root).filter((path) => PUBLIC_TEST.test(path) && !isStillInSuite(root, path))
  const mocking = tests.filter((path) => needsOwnProcess(join(root, path)))
  const settings = {
    root,
    provide: { releaseFolder: root },
    env: main.test?.env,
    setupFiles: [here('../../support/runner/leave-nothing-behind.ts'), here('../../support/runner/seed.ts')],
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
    projects: RELEASES.flatMap(projects),
  },
})

export default config
