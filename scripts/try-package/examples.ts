// The docs tell users to copy files from examples/, so the package has those files. They must not affect an app.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { copyIntoApp, runCommand, type Trial } from './trial.js'

/** It has another name than `tsconfig.json`, so that the tools of later steps don't read it. */
const WHOLE_APP = 'tsconfig.whole-app.json'

/** Checks that an app's compiler reads no example, and that its test runner finds no test in the package. */
export async function checkExamplesIgnored(trial: Trial): Promise<string> {
  const { folder: cwd, repository } = trial
  const tool = (name: string): string => join(repository, 'node_modules/.bin', name)

  // Without `include`, tsc takes the whole app. An `exclude` replaces the default one, which names node_modules.
  const settings = { compilerOptions: { module: 'nodenext', types: [] }, exclude: ['cdk.out'] }
  await writeFile(join(cwd, WHOLE_APP), JSON.stringify(settings))
  await copyIntoApp(trial, 'types.ts')
  const compiled = await runCommand(tool('tsc'), ['--project', WHOLE_APP, '--listFilesOnly'], { cwd })
  if (!compiled.includes('serverless-outbox/dist/lib/index.d.ts'))
    throw new Error(`Expected tsc to read the package's types, got\n${compiled}`)
  const examples = compiled.split('\n').filter((file) => file.includes('serverless-outbox/examples/'))
  if (examples.length > 0) throw new Error(`Expected tsc to read no example, got\n${examples.join('\n')}`)

  // vitest searches node_modules if an app sets its own `exclude`. `--dir` makes it search just this package.
  const list = ['list', '--filesOnly', '--dir', 'node_modules/serverless-outbox']
  const tests = await runCommand(tool('vitest'), list, { cwd })
  if (tests !== '') throw new Error(`Expected vitest to find no test in the package, got\n${tests}`)
  return "an app's tsc reads no example, and vitest finds no test in the package"
}
