import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { checkOut } from '../../support/earlier-releases.js'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

/** Each patch there is one of the changelog's upgrade steps, applied to the last release's docs and examples. */
const STEPS = fileURLToPath(new URL('steps', import.meta.url))

/** The release's tests import these source files, and get today's build instead. Their other helpers stay as they were. */
const FORWARDED = ['lib/index', 'lib/cdk/index', 'lib/util/clock', 'local/cloud/index', 'cli/commands/run']

/** Checks out the last release, and upgrades its docs and examples to today's build. Returns the folder. */
export function checkOutPrograms(): string {
  const folder = checkOut()
  try {
    applyUpgradeSteps(folder)
    useTodaysBuild(folder)
  } catch (error) {
    rmSync(folder, { recursive: true })
    throw error
  }
  return folder
}

function applyUpgradeSteps(folder: string): void {
  // Without the ceiling, git would find today's repository, and skip every path of a patch in silence.
  const env = { ...process.env, GIT_CEILING_DIRECTORIES: dirname(folder) }
  // Just after a release, there are no steps.
  const patches = existsSync(STEPS) ? readdirSync(STEPS) : []
  for (const patch of patches.toSorted())
    execFileSync('git', ['apply', join(STEPS, patch)], { cwd: folder, env })
}

function useTodaysBuild(folder: string): void {
  // Without a manifest and without `paths`, the package's name resolves to the build of the enclosing project.
  rmSync(join(folder, 'package.json'))
  const { compilerOptions: released, exclude } = JSON.parse(
    readFileSync(join(folder, 'tsconfig.json'), 'utf8'),
  )
  const { paths: _, ...compilerOptions } = released
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ compilerOptions, include: ['examples'], exclude }),
  )

  for (const module of FORWARDED)
    writeFileSync(
      join(folder, `${module}.ts`),
      `export * from ${JSON.stringify(join(ROOT, `dist/${module}.js`))}\n`,
    )

  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(join(ROOT, 'node_modules/.bin'), join(folder, 'node_modules/.bin'))
}
