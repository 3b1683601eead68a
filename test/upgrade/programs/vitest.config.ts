// Compiles and runs the last release's docs and examples against today's build: `npm run test:releases`.
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { defineConfig, type ViteUserConfig } from 'vitest/config'
import main, { TIMEOUTS } from '../../../vitest.config.js'
import { checkOutPrograms } from './check-out-programs.js'

/** The release's own tests of its docs and examples. Its tests of the package don't run. */
const PROGRAMS = [
  'test/docs/{code-blocks,guide-shop,minimal-example,s3-sample,shared-item}.int.test.ts',
  'test/examples/**/*.test.ts',
  'test/{other-libraries,recipes}/*.int.test.ts',
]

/** These take minutes. A whole run of .ci/run sets the variable, and leaves them to its step `before-release`. */
const PATTERNS = process.env['SKIP_REPEATS'] === '1' ? [] : ['test/patterns/*.int.test.ts']

const SET_UPS = [
  'leave-nothing-behind',
  'compile-cache',
  'seed',
  'start-time',
  'quick-synths',
  'quick-cold-starts',
]

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

const root = checkOutPrograms()
process.once('exit', () => rmSync(root, { recursive: true, force: true }))

const config: ViteUserConfig = defineConfig({
  test: {
    root,
    include: [here('examples.release.ts'), ...PROGRAMS, ...PATTERNS],
    provide: { releaseFolder: root },
    setupFiles: [here('enter-release.ts'), ...SET_UPS.map((name) => `test/support/runner/${name}.ts`)],
    // The release's folder has a new path each time, so no cached bundle would be used again.
    env: { ...main.test?.env, OUTBOX_BUNDLE_CACHE: 'off' },
    execArgv: main.test?.execArgv,
    // Node loads the build itself, as it does from a user's node_modules.
    server: { deps: { external: [here('../../../dist/')] } },
    reporters: main.test?.reporters,
    outputFile: main.test?.outputFile,
    isolate: false,
    maxWorkers: 2,
    ...TIMEOUTS,
  },
})

export default config
