import { existsSync } from 'node:fs'
import { cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { engineReplacements } from './engines.js'
import { TOOLS } from './install.js'
import { assertPermissive, type LicensedPackage } from './licences.js'
import { commitOrderFrom, nestAppOf } from './nestjs.js'
import { npmInstall, runCommand, type Trial, testedVersion } from './trial.js'

/** The arguments of `npm` that docs/installing.md gives for a container. */
export const PRODUCTION_INSTALL = 'ci --omit=dev --omit=optional'

/** The peers that have a version range. If an app has them for development, only `--omit=optional` leaves them out. */
const CDK_LIBRARIES: readonly string[] = ['aws-cdk-lib', 'constructs']

interface LockedPackage extends LicensedPackage {
  readonly path: string
  /** Whether `--omit=dev` leaves it out. */
  readonly dev?: boolean
}

/** Installs examples/nestjs as a container image would, from a lock that has the package. Its server must then commit. */
export async function installForProduction(trial: Trial): Promise<string> {
  // No parent of this folder has a node_modules.
  const cwd = join(trial.folder, '../production')
  const developmentOnly = await lockApp(cwd, trial)
  const lock = await readLock(cwd)

  // The lock shows what `--omit=dev` alone installs. That saves unpacking the CDK.
  const withOptional = lock.filter(({ dev }) => !dev)
  assertAbsent(
    developmentOnly.filter((name) => !CDK_LIBRARIES.includes(name)),
    withOptional,
  )

  await runCommand('npm', [...PRODUCTION_INSTALL.split(' '), '--prefer-offline', '--no-audit', '--no-fund'], {
    cwd,
  })
  const installed = await readInstalled(cwd, lock)
  assertAbsent(developmentOnly, installed)
  assertPermissive(installed)

  await cp(join(nestAppOf(trial), 'dist'), join(cwd, 'dist'), { recursive: true })
  await commitOrderFrom(cwd, trial)
  return `npm ${PRODUCTION_INSTALL} installs ${installed.length} packages with permissive licences and no development tool, and the server commits`
}

/**
 * Copies the example's manifest and lock, and adds the package and all its tools.
 * @returns the names of the app's development dependencies
 */
async function lockApp(cwd: string, trial: Trial): Promise<readonly string[]> {
  const example = join(trial.repository, 'examples/nestjs')
  await cp(join(example, 'package-lock.json'), join(cwd, 'package-lock.json'))
  const manifest = JSON.parse(await readFile(join(example, 'package.json'), 'utf8'))
  for (const name of TOOLS) manifest.devDependencies[name] = testedVersion(name).slice(`${name}@`.length)
  manifest.overrides = await engineReplacements(trial)
  await writeFile(join(cwd, 'package.json'), JSON.stringify(manifest))
  await npmInstall(cwd, ['--package-lock-only', trial.tarball])
  return Object.keys(manifest.devDependencies)
}

async function readLock(cwd: string): Promise<readonly LockedPackage[]> {
  const { packages } = JSON.parse(await readFile(join(cwd, 'package-lock.json'), 'utf8'))
  return Object.entries<object>(packages)
    .filter(([path]) => path !== '')
    .map(([path, entry]) => ({ ...entry, path, name: path.replace(/.*node_modules\//, '') }))
}

/** Reads each package's own manifest, because a lock has a licence only if the registry reports it. */
function readInstalled(cwd: string, lock: readonly LockedPackage[]): Promise<LicensedPackage[]> {
  const manifests = lock.map(({ path }) => join(cwd, path, 'package.json')).filter(existsSync)
  return Promise.all(
    manifests.map(async (file) => {
      // Old packages, such as busboy, have a list called `licenses`.
      const { name, license, licenses } = JSON.parse(await readFile(file, 'utf8'))
      return { name, license: license ?? licenses?.[0]?.type }
    }),
  )
}

function assertAbsent(names: readonly string[], packages: readonly LicensedPackage[]): void {
  const found = names.filter((name) => packages.some((each) => each.name === name))
  if (found.length > 0) throw new Error(`Expected no development tool in production, got ${found.join(', ')}`)
}
