import { exec } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { findMissingFiles } from '../../scripts/try-package/links.js'
import { SDK_OVERRIDES } from '../../scripts/try-package/old-lock.js'
import { PRODUCTION_INSTALL } from '../../scripts/try-package/production.js'
import { chooseSteps } from '../../scripts/try-package/steps.js'
import { findTraces, parsePackReport, unexpectedFiles } from '../../scripts/try-package/tarball.js'
import { runSteps } from '../../scripts/try-package/trial.js'

const trial = { folder: '/nowhere', unpacked: '/nowhere', repository: '/nowhere', tarball: '' }

it('runSteps stops at a failing step, and reports its name and error', async () => {
  const lines: string[] = []
  const steps = {
    pack: async () => 'packed',
    synth: async () => {
      throw new Error('no stack')
    },
    types: async () => 'never',
  }
  expect(await runSteps(steps, trial, (line) => lines.push(line))).toEqual({
    passed: false,
    steps: { pack: 'packed' },
    failed: 'synth',
    reason: 'no stack',
  })
  expect(lines.map((line) => line.split(' (')[0])).toEqual([
    'pack        packed',
    'synth       FAILED: no stack',
  ])
})

it('runSteps returns the summary of each step when all pass', async () => {
  expect(await runSteps({ pack: async () => 'packed' }, trial, () => {})).toEqual({
    passed: true,
    steps: { pack: 'packed' },
  })
})

it.each([
  ['a registry', 'import x from "https://registry.example.org/x"'],
  ['a registry', '"resolved-from": "http://127.0.0.1:4873/x/-/x-1.0.0.tgz"'],
  ['an address in a lock', '    "resolved": "https://example.org/x",'],
  ['a source map', 'export {}\n//# sourceMappingURL=index.js.map\n'],
  ['a folder of this machine', `// ${fileURLToPath(new URL('../../lib/index.ts', import.meta.url))}`],
])('findTraces finds %s in %j', (name, text) => {
  expect(findTraces(text)).toEqual([name])
})

it.each([
  "import { Registry } from './registry.js'",
  'the text `//# sourceMappingURL=` within a line',
  'const resolved = { "resolved": 1 }',
  'npm install ./serverless-outbox-0.1.0.tgz',
])('findTraces finds nothing in %j', (text) => {
  expect(findTraces(text)).toEqual([])
})

it('docs/deploying.md shows the bundling settings that the trial tests', async () => {
  const read = async (path: string): Promise<string> =>
    (await readFile(new URL(`../../${path}`, import.meta.url), 'utf8')).replaceAll(/^ +/gm, '')
  const [, settings] =
    /^\/\/ docs: \w+\n(.+?)^\/\/ end$/ms.exec(await read('scripts/try-package/app/functions-app.mjs')) ?? []
  expect(settings).toBeDefined()
  expect(await read('docs/deploying.md')).toContain(settings)
})

it('the docs show the production install and the SDK override that the trial tests', async () => {
  expect(await readFile('docs/installing.md', 'utf8')).toContain(`\nnpm ${PRODUCTION_INSTALL}\n`)
  const page = await readFile('docs/installing.md', 'utf8')
  expect(page.replaceAll(' ', '')).toContain(JSON.stringify({ overrides: SDK_OVERRIDES }))
})

it('chooseSteps adds the steps that a chosen step needs, even skipped ones, and rejects unknown names', () => {
  expect(Object.keys(chooseSteps(['local', 'git-npm'], ['peers', 'git-npm']))).toEqual([
    'pack',
    'install',
    'peers',
    'synth',
    'local',
  ])
  expect(() => chooseSteps([], ['gti'])).toThrow('There is no step called `gti`')
})

const REPORT = { filename: 'serverless-outbox.tgz' }

it.each([
  ['11', [REPORT]],
  ['12', { 'serverless-outbox': REPORT }],
])("reads npm %s's report of a tarball, after the build's output", (_, json) => {
  expect(parsePackReport(`build/handlers/relay/index.mjs 505 KiB\n${JSON.stringify(json, null, 2)}`)).toEqual(
    REPORT,
  )
})

// This uses `exec`, because npm needs a shell on Windows.
it('npm pack includes only the expected files, and every file that a page links to', async () => {
  const { stdout } = await promisify(exec)('npm pack --dry-run --ignore-scripts --json')
  const paths = parsePackReport(stdout).files.map(({ path }) => path)
  expect(paths).toContain('README.md')
  expect(unexpectedFiles(paths)).toEqual([])
  expect(await findMissingFiles('.', paths)).toEqual([])
})

it.each([
  'dist/lib/index.js.map',
  'lib/index.ts',
  'bench/index.ts',
  'examples/existing-service/test/checkout.test.ts',
  'examples/nestjs/package-lock.json',
  'examples/nestjs/.npmrc',
  'examples/nestjs/node_modules/zod/index.d.ts',
  'examples/nestjs/dist/src/main.d.ts',
])('unexpectedFiles refuses %s', (path) => {
  expect(unexpectedFiles([path])).toEqual([path])
})
