import { cpSync } from 'node:fs'
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, onTestFinished } from 'vitest'

/** The product without one of its safeguards. */
export interface Mutant {
  /** The safeguard that is removed. */
  readonly without: string
  /** Relative to the repository's root. */
  readonly file: string
  /** The code to replace. It must occur exactly once in the file. */
  readonly text: string
  readonly instead: string
  /** The test file that must fail. It has to import the changed file, because the bundled handlers are not rebuilt. */
  readonly killedBy: string
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const SOURCES = [
  'bench',
  'cli',
  'lib',
  'local',
  'lambdas',
  'scripts',
  'test',
  'package.json',
  'tsconfig.json',
  'vitest.config.ts',
  'build/handlers',
]

/** One copy for all tests of a file, so that unchanged modules are compiled only once. */
export async function copyCheckout(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-mutant-'))
  afterAll(() => rm(folder, { recursive: true }))
  for (const source of SOURCES) cpSync(join(ROOT, source), join(folder, source), { recursive: true })
  // Some tests read an earlier release's code from git.
  for (const shared of ['node_modules', '.git']) await symlink(join(ROOT, shared), join(folder, shared))
  return folder
}

/** Removes the safeguard from the copy until the test ends. */
export async function mutate(folder: string, { file, text, instead }: Mutant): Promise<void> {
  const path = join(folder, file)
  const original = await readFile(path, 'utf8')
  const [before, after, ...more] = original.split(text)
  if (before === undefined || after === undefined || more.length > 0)
    throw new Error(`Expected \`text\` to occur exactly once in ${file}: ${text}`)
  onTestFinished(() => writeFile(path, original))
  await writeFile(path, `${before}${instead}${after}`)
}
