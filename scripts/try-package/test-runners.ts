import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { codeBlocks } from '../../test/support/docs/pages.js'
import { npmInstall, runCommand, type Trial, testedVersion } from './trial.js'

const TUTORIAL_PAGE = 'docs/guide/01-start.md'
export const TESTING_PAGE = 'docs/guide/06-test.md'
/** The tests of that page, which work in both vitest and Jest. */
export const TESTS = ['write-note.test.ts', 'previews.test.ts', 'reads.test.ts', 'order.test.ts']
/** The pages that build the notes app and its tests. Each adds to the files of those before it. */
export const APP_PAGES: readonly string[] = [TUTORIAL_PAGE, TESTING_PAGE, 'docs/testing.md']
const ADDED_TO = /Add (?:this test|these lines) to `([\w.-]+)`:$/

/** Builds the app of the tutorial, which the pages about testing build on. */
export async function synthesiseTutorial(trial: Trial): Promise<string> {
  const { folder, repository } = trial
  await npmInstall(folder, ['esbuild', 'tsx', 'zod'].map(testedVersion))
  // The pages about testing give the writer a timer, and the app a second consumer.
  for (const page of APP_PAGES) await pasteCodeBlocks(trial, page)
  await runCommand(join(repository, 'node_modules/.bin/cdk'), ['synth', '--quiet'], { cwd: folder })
  return 'the app of the tutorial synthesises'
}

export async function runVitest(trial: Trial): Promise<string> {
  const page = await readFile(join(trial.repository, TESTING_PAGE), 'utf8')
  const [, vitest] = /npm install --save-dev (vitest.*)/.exec(page) ?? []
  if (vitest === undefined) throw new Error(`${TESTING_PAGE} does not say how to install vitest`)
  await npmInstall(trial.folder, vitest.split(' '))
  // The Jest projects in the subfolders have tests of the same names.
  const tests = [...TESTS, 'app.test.ts', '--exclude', '*/**', '--exclude', 'jest-*']
  await runCommand('npx', ['--no-install', 'vitest', 'run', ...tests], {
    cwd: trial.folder,
  })
  await runCommand('npx', ['--no-install', 'tsx', '--test', 'failure.node.ts'], { cwd: trial.folder })
  return "a writer, a consumer and the whole app are tested in vitest, and a writer in Node's runner"
}

/** Writes each file that a page shows into the app, as a reader would. */
export async function pasteCodeBlocks(
  { folder, repository }: Pick<Trial, 'folder' | 'repository'>,
  page: string,
  edit = (code: string): string => code,
): Promise<void> {
  for (const { file, before, code } of codeBlocks(join(repository, page))) {
    const [, addedTo] = ADDED_TO.exec(before) ?? []
    if (file !== undefined) await writeFile(join(folder, file), edit(code))
    else if (addedTo !== undefined) await appendFile(join(folder, addedTo), edit(code))
  }
}
