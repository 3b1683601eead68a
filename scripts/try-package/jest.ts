import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expectMistakeFound, plantMistake, SPY_REPORT } from './planted-mistake.js'
import { APP_PAGES, pasteCodeBlocks, TESTS } from './test-runners.js'
import {
  copyIntoApp,
  newProject,
  npmInstall,
  runCommand,
  type Step,
  type Trial,
  testedVersion,
} from './trial.js'

/** What differs between the Jest settings of `cdk init`'s templates. */
interface JestTemplate {
  readonly transformer: string
  readonly packages: readonly string[]
}

/** The Jest set-up that most apps have. */
export const TS_JEST: JestTemplate = {
  transformer: 'ts-jest',
  packages: [
    'jest@29',
    'ts-jest@29',
    '@types/jest@29',
    'typescript@5.9.3',
    testedVersion('@types/aws-lambda'),
  ],
}

/** What `cdk init` 2.1149 sets up. */
export const SWC_JEST: JestTemplate = {
  transformer: '@swc/jest',
  packages: ['jest@30', '@swc/core@1', '@swc/jest@0.2'],
}

/** With `isolatedModules`, ts-jest does not check types. That would take most of a minute, and other steps do it. */
const COMPILER_OPTIONS = {
  target: 'es2022',
  module: 'commonjs',
  strict: true,
  skipLibCheck: true,
  isolatedModules: true,
}

/** The test of the whole app. The guide's own needs vitest. */
const APP_TEST = 'jest-app.test.ts'

const projectOf = ({ folder }: Trial, transformer: string): string =>
  join(folder, transformer.replace(/\W/g, ''))

/** Runs the guide's tests in a CommonJS app, with the Jest settings that `cdk init` writes. */
export function runJest({ transformer, packages }: JestTemplate): Step {
  return async (trial) => {
    // The project is nested in the first app, so that it can resolve the package and the CDK from there.
    const cwd = await newProject(projectOf(trial, transformer))
    await npmInstall(cwd, packages)
    const settings = {
      testEnvironment: 'node',
      roots: ['<rootDir>/test'],
      testMatch: ['**/*.test.ts'],
      transform: { '^.+\\.tsx?$': transformer },
    }
    await writeFile(join(cwd, 'jest.config.js'), `module.exports = ${JSON.stringify(settings)}\n`)
    await writeFile(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }))
    await cp(join(trial.folder, 'cdk.out'), join(cwd, 'cdk.out'), { recursive: true })

    const inTests = { ...trial, folder: join(cwd, 'test') }
    await mkdir(inTests.folder)
    for (const page of APP_PAGES) await pasteCodeBlocks(inTests, page, forJest)
    const tests = [
      ...[...TESTS, APP_TEST].map((file) => `test/${file}`),
      await copyIntoApp(inTests, 'stack.test.ts'),
    ]
    await jest(cwd, ['--runTestsByPath', ...tests])

    // Changing this project's copy of the bundle saves a second synth.
    const assets = await readdir(join(cwd, 'cdk.out'), { recursive: true })
    await plantMistake(
      assets.filter((file) => file.endsWith('index.js')).map((file) => join(cwd, 'cdk.out', file)),
    )
    await expectMistakeFound(jest(cwd, [APP_TEST]), SPY_REPORT)
    return `a writer, a consumer, a stack and the whole app are tested with ${transformer}, without settings, and a planted mistake is found`
  }
}

/** Runs the tests of examples/existing-service with its own Jest settings, and checks their types. */
export async function runExampleTests(trial: Trial): Promise<string> {
  const cwd = await newProject(join(projectOf(trial, TS_JEST.transformer), 'example'))
  await cp(join(trial.repository, 'examples/existing-service'), cwd, { recursive: true })
  for (const file of await readdir(cwd, { recursive: true }))
    if (file.endsWith('.ts'))
      await writeFile(join(cwd, file), forJest(await readFile(join(cwd, file), 'utf8')))
  const compilerOptions = { ...COMPILER_OPTIONS, types: ['jest', 'node'] }
  await writeFile(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['test'] }))
  await runCommand(join(trial.repository, 'node_modules/.bin/tsc'), ['--noEmit'], { cwd })
  await jest(cwd, [])
  return 'the tests of examples/existing-service compile, and pass with ts-jest'
}

/** Jest's functions are globals, and an app from `cdk init` imports its own files without an extension. */
function forJest(code: string): string {
  return code
    .replace(/^import .+ from 'vitest'\n/m, '')
    .replaceAll('vi.spyOn', 'jest.spyOn')
    .replaceAll(/(from '\.[^']*)\.js'/g, "$1'")
}

/** Uses one process, because CI runs other steps at the same time. */
async function jest(cwd: string, args: readonly string[]): Promise<void> {
  await runCommand('npx', ['--no-install', 'jest', '--runInBand', ...args], { cwd })
}
