import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { build } from 'esbuild'
import { LOOPBACK_ONLY } from '../offline/environment.js'
import { copyIntoApp, newProject, npmInstall, runCommand, type Trial } from './trial.js'

/** The oldest SDK that `package.json` allows, and the day after its release. */
export const OLDEST_SDK = { version: '3.928.0', lockedOn: '2025-11-11' } as const

/** The parts of the SDK that end up in a service's bundle. */
export const SHARED_SDK_PACKAGES: readonly string[] = [
  '@aws-sdk/client-dynamodb',
  '@aws-sdk/client-sqs',
  '@aws-sdk/lib-dynamodb',
  '@aws-sdk/util-dynamodb',
]

const HANDLERS = ['own-client-writer.ts', 'own-client-consumer.ts']

/** The project is nested in the first app, so that it can resolve the CDK from there. */
const projectOf = ({ folder }: Trial): string => join(folder, 'old-lock')

/** Adds the package to the lock file of an app that locked the oldest SDK long ago. That SDK must stay the only one. */
export async function addToOldLock(trial: Trial): Promise<string> {
  const { version, lockedOn } = OLDEST_SDK
  const cwd = await newProject(projectOf(trial))
  const sdk = SHARED_SDK_PACKAGES.map((name) => `${name}@${version}`)
  await npmInstall(cwd, ['--package-lock-only', '--save-exact', '--before', lockedOn, ...sdk])
  await npmInstall(cwd, ['--package-lock-only', trial.tarball])
  assertOneCopy(SHARED_SDK_PACKAGES, await lockedFolders(cwd))
  return `an app with SDK ${version} keeps one copy of the DynamoDB and SQS clients`
}

/** What docs/installing.md recommends for an app that pins its SDK. */
export const SDK_OVERRIDES: Readonly<Record<string, string>> = {
  '@aws-sdk/client-dynamodb': '$@aws-sdk/client-dynamodb',
}

/** The `lib-dynamodb` of this release accepts a later `util-dynamodb`, whose peer is a later client. */
const PINNED_SDK = '3.1000.0'

/** Resolves an app that pins its SDK, and has no lock file yet. It must get only one DynamoDB client. */
export async function pinOldSdk({ folder, tarball }: Trial): Promise<string> {
  const cwd = await newProject(join(folder, '../pinned-sdk'))
  const names = ['@aws-sdk/client-dynamodb', '@aws-sdk/lib-dynamodb']
  const dependencies = Object.fromEntries(names.map((name) => [name, PINNED_SDK]))
  await writeFile(join(cwd, 'package.json'), JSON.stringify({ dependencies, overrides: SDK_OVERRIDES }))
  await npmInstall(cwd, ['--package-lock-only', tarball])
  assertOneCopy(names, await lockedFolders(cwd))
  return `with the manual's overrides, an app that pins SDK ${PINNED_SDK} gets one DynamoDB client`
}

async function lockedFolders(cwd: string): Promise<readonly string[]> {
  const { packages } = JSON.parse(await readFile(join(cwd, 'package-lock.json'), 'utf8'))
  return Object.keys(packages).map((path) => `${path}/`)
}

/** Installs that lock file, and runs a writer and a consumer that pass in their own clients. */
export async function runOldApp(trial: Trial): Promise<string> {
  const cwd = projectOf(trial)
  await npmInstall(cwd, [])
  for (const file of [...HANDLERS, 'service.ts', 'events.mjs', 'own-client-app.mjs'])
    await copyIntoApp({ ...trial, folder: cwd }, file)

  // The cores are most of the SDK's size. The package's other clients have newer ones.
  assertOneCopy([...SHARED_SDK_PACKAGES, '@aws-sdk/core', '@smithy/core'], await bundle(cwd))
  await runCommand(
    join(trial.repository, 'node_modules/.bin/tsc'),
    [
      ...['--noEmit', '--strict', '--skipLibCheck', '--target', 'es2022', '--module', 'nodenext'],
      ...['--types', 'node', '--typeRoots', join(trial.repository, 'node_modules/@types')],
      ...['--ignoreConfig', ...HANDLERS],
    ],
    { cwd },
  )
  await runCommand('node', ['own-client-app.mjs'], { cwd, env: { NODE_OPTIONS: LOOPBACK_ONLY } })
  return 'that app compiles, bundles one SDK, and reads, writes and consumes in the local cloud'
}

/** @returns the paths of the bundled files, relative to the project */
async function bundle(cwd: string): Promise<readonly string[]> {
  const { metafile } = await build({
    entryPoints: HANDLERS,
    outdir: 'handlers',
    absWorkingDir: cwd,
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    metafile: true,
    logLevel: 'silent',
  })
  return Object.keys(metafile.inputs)
}

/** Each package must be among the files, and only in the app's own folder. */
function assertOneCopy(names: readonly string[], files: readonly string[]): void {
  for (const name of names) {
    const own = `node_modules/${name}/`
    const folders = files.flatMap((file) => (file.includes(own) ? file.split(own, 1)[0] + own : []))
    const copies = [...new Set(folders)].join(' and ')
    if (copies !== own) throw new Error(`Expected only the app's own ${name}, got ${copies || 'none'}`)
  }
}
