import { exec } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { chooseSteps } from '../../scripts/try-package/steps.js'
import { findTraces, strangeFiles } from '../../scripts/try-package/tarball.js'
import { runSteps } from '../../scripts/try-package/trial.js'

const trial = { folder: '/nowhere', unpacked: '/nowhere', repository: '/nowhere', tarball: '' }

it('a step that fails ends the trial, with its name and its reason', async () => {
  const told: string[] = []
  const steps = {
    pack: async () => 'packed',
    synth: async () => {
      throw new Error('no stack')
    },
    types: async () => 'never',
  }
  expect(await runSteps(steps, trial, (line) => told.push(line))).toEqual({
    passed: false,
    steps: { pack: 'packed' },
    failed: 'synth',
    reason: 'no stack',
  })
  expect(told.map((line) => line.split(' (')[0])).toEqual([
    'pack        packed',
    'synth       FAILED: no stack',
  ])
})

it('what came of each step is told when all pass', async () => {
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
])('%s is found', (name, text) => {
  expect(findTraces(text)).toEqual([name])
})

it.each([
  "import { Registry } from './registry.js'",
  'the text `//# sourceMappingURL=` within a line',
  'const resolved = { "resolved": 1 }',
  'npm install ./serverless-outbox-0.1.0.tgz',
])('%s is none', (text) => {
  expect(findTraces(text)).toEqual([])
})

it('the docs show the bundling settings that are tried', async () => {
  const read = async (path: string): Promise<string> =>
    (await readFile(new URL(`../../${path}`, import.meta.url), 'utf8')).replaceAll(/^ +/gm, '')
  const [, settings] =
    /^\/\/ docs: \w+\n(.+?)^\/\/ end$/ms.exec(await read('scripts/try-package/app/functions-app.mjs')) ?? []
  expect(settings).toBeDefined()
  expect(await read('docs/deploying.md')).toContain(settings)
})

it('a chosen step brings the steps that it needs, even skipped ones', () => {
  expect(Object.keys(chooseSteps(['local', 'git-npm'], ['peers', 'git-npm']))).toEqual([
    'pack',
    'install',
    'peers',
    'synth',
    'local',
  ])
  expect(() => chooseSteps([], ['gti'])).toThrow('There is no step called `gti`')
})

// It starts npm, which on Windows takes a shell.
it('the package takes nothing of the repository that it should not hold', { timeout: 60_000 }, async () => {
  const { stdout } = await promisify(exec)('npm pack --dry-run --ignore-scripts --json')
  const [packed]: readonly { readonly files: readonly { readonly path: string }[] }[] = JSON.parse(stdout)
  const paths = packed?.files.map(({ path }) => path) ?? []
  expect(paths).toContain('README.md')
  expect(strangeFiles(paths)).toEqual([])
  expect(strangeFiles(['dist/lib/index.js.map', 'lib/index.ts'])).toEqual([
    'dist/lib/index.js.map',
    'lib/index.ts',
  ])
})
