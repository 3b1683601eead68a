import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand, type Trial } from './trial.js'

/**
 * Points each DynamoDB engine that the registry lacks at this system's engine. These are the `overrides` or
 * `resolutions` that docs/installing.md recommends.
 */
export async function engineReplacements({ repository }: Trial): Promise<Record<string, string>> {
  const { optionalDependencies } = JSON.parse(await readFile(join(repository, 'package.json'), 'utf8'))
  const engines = Object.entries<string>(optionalDependencies)
  const lookUps = await Promise.allSettled(
    engines.map((engine) => runCommand('npm', ['view', engine.join('@'), 'version'], { cwd: repository })),
  )
  const own = `@dynoxide/${process.platform}-${process.arch}`
  const missing = engines.filter((_, index) => lookUps[index]?.status === 'rejected')
  return Object.fromEntries(missing.map(([name, version]) => [name, `npm:${own}@${version}`]))
}
