import { checkExamplesIgnored } from './examples.js'
import { bundleService, installOldSdks, runFunctions, useOldClients } from './functions.js'
import { commitSources, installFromGit, runInPlugAndPlay } from './git-install.js'
import { checkWithoutPeers, installPackage, installPeers } from './install.js'
import { runExampleTests, runJest, SWC_JEST, TS_JEST } from './jest.js'
import { checkLinks } from './links.js'
import { runNestApp } from './nestjs.js'
import { checkNotices } from './notices.js'
import { addToOldLock, pinOldSdk, runOldApp } from './old-lock.js'
import { installForProduction } from './production.js'
import { checkFaultyServer } from './server-checks.js'
import { checkFiles, checkImports, lintPackage, pack } from './tarball.js'
import { runVitest, synthesiseTutorial } from './test-runners.js'
import type { Step } from './trial.js'
import { CDK_INIT, OLDEST_TYPESCRIPT, resolveTypes, tryCompiler } from './typescript.js'
import { bundleApp, checkRequire, runCli, startLocally, synthesise } from './use.js'

type PlannedStep = readonly [name: string, step: Step, needs?: string]

/** In the order in which they run. */
const PLAN: readonly PlannedStep[] = [
  ['pack', pack],
  ['files', checkFiles, 'pack'],
  ['links', checkLinks, 'pack'],
  ['notices', checkNotices, 'pack'],
  ['lint', lintPackage, 'pack'],
  ['imports', checkImports, 'pack'],
  ['install', installPackage, 'pack'],
  ['ignored', checkExamplesIgnored, 'install'],
  ['alone', checkWithoutPeers, 'install'],
  ['bundle', bundleService, 'install'],
  ['cli', runCli, 'install'],
  ['peers', installPeers, 'install'],
  ['synth', synthesise, 'peers'],
  ['types', resolveTypes, 'peers'],
  ['require', checkRequire, 'peers'],
  ['local', startLocally, 'synth'],
  ['check-calls', checkFaultyServer, 'synth'],
  ['bundled-app', bundleApp, 'peers'],
  ['old-sdks', installOldSdks, 'peers'],
  ['old-clients', useOldClients, 'old-sdks'],
  ['functions', runFunctions, 'old-sdks'],
  ['old-lock', addToOldLock, 'peers'],
  ['old-app', runOldApp, 'old-lock'],
  ['pinned-sdk', pinOldSdk, 'pack'],
  ['init', tryCompiler(CDK_INIT), 'peers'],
  ['old-tsc', tryCompiler(OLDEST_TYPESCRIPT), 'peers'],
  ['tutorial', synthesiseTutorial, 'peers'],
  ['jest', runJest(TS_JEST), 'tutorial'],
  ['example', runExampleTests, 'jest'],
  ['jest-swc', runJest(SWC_JEST), 'tutorial'],
  ['vitest', runVitest, 'tutorial'],
  ['nestjs', runNestApp, 'pack'],
  ['production', installForProduction, 'nestjs'],
  ['git', commitSources],
  ['git-npm', installFromGit('npm'), 'git'],
  ['git-pnpm', installFromGit('pnpm'), 'git'],
  ['git-yarn', installFromGit('yarn'), 'git'],
  ['pnp', runInPlugAndPlay, 'pack'],
]

export const STEP_NAMES: readonly string[] = PLAN.map(([name]) => name)

/**
 * Returns the chosen steps and the steps that they need, in order.
 * @param only the steps to run; an empty list means all of them
 * @throws Error for an unknown name
 */
export function chooseSteps(only: readonly string[], skip: readonly string[]): Record<string, Step> {
  const unknown = [...only, ...skip].find((name) => !STEP_NAMES.includes(name))
  if (unknown !== undefined) throw new Error(`There is no step called \`${unknown}\``)
  const chosen = new Set((only.length > 0 ? only : STEP_NAMES).filter((name) => !skip.includes(name)))
  for (const [name, , needs] of PLAN.toReversed())
    if (chosen.has(name) && needs !== undefined) chosen.add(needs)
  return Object.fromEntries(PLAN.filter(([name]) => chosen.has(name)).map(([name, step]) => [name, step]))
}
