import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import type * as Constructs from '../../lib/cdk/index.js'
import type * as Package from '../../lib/index.js'
import type { RecordedRows } from '../../scripts/record-release/recorded-rows.js'
import { listVersions, RECORDINGS, readRecording } from '../../scripts/record-release/recordings.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The versions that `scripts/record-release.ts` has recorded, oldest first. */
export const RELEASES: readonly string[] = listVersions(RECORDINGS)

/** Returns the text of a release's recorded file. If the release did not change it, that is an earlier release's file. */
export function recorded(version: string, file: string): string {
  const text = RELEASES.includes(version) ? readRecording(RECORDINGS, version, file) : undefined
  if (text === undefined) throw new Error(`Expected release ${version} to have a recording of ${file}`)
  return text
}

/**
 * Copies a release's files from the repository's history into a new folder, and returns the folder. The caller deletes
 * it.
 */
export function checkOut(version: string, paths: readonly string[]): string {
  // Inside the project, so that the code finds its dependencies.
  mkdirSync(join(ROOT, 'build'), { recursive: true })
  const folder = mkdtempSync(join(ROOT, `build/release-${version}-`))
  const commit = recorded(version, 'commit.txt').trim()
  try {
    execFileSync('git', ['archive', '--output', join(folder, 'files.tar'), commit, ...paths], { cwd: ROOT })
  } catch (cause) {
    rmSync(folder, { recursive: true })
    throw new Error(
      `Could not read release ${version} from the history. This test needs git and a full clone: in a shallow one, run \`git fetch --unshallow\``,
      { cause },
    )
  }
  execFileSync('tar', ['-xf', 'files.tar'], { cwd: folder })
  return folder
}

/** The files that are new or different since the newest release, whether or not they are committed. */
export function changedSinceLastRelease(): ReadonlySet<string> {
  const listFiles = (...args: string[]): string[] =>
    execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).split('\n')
  const commit = recorded(RELEASES.at(-1) ?? '', 'commit.txt').trim()
  return new Set([
    ...listFiles('diff', '--name-only', '--no-renames', commit),
    ...listFiles('ls-files', '--others', '--exclude-standard'),
  ])
}

/** Loads a release's writer and consumer code. */
export function releaseCode(version: string): Promise<typeof Package> {
  return releaseModules(version, ['lib/index'])
}

/** Loads a release's constructs. Their functions get today's bundles. */
export function releaseConstructs(version: string): Promise<typeof Constructs> {
  return releaseModules(version, ['lib/cdk/index'])
}

/** Loads the exports of a release's modules. @param paths from the release's root, without an extension */
export async function releaseModules<Module>(version: string, paths: readonly string[]): Promise<Module> {
  const folder = checkOut(version, ['lib', ...paths.map((path) => path.replace(/\/.*/, ''))])
  try {
    return await importBundled(folder, paths)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Loads a checkout's modules as one bundle, because Vitest would take seconds for the hundreds of files behind them. */
export async function importBundled<Module>(folder: string, paths: readonly string[]): Promise<Module> {
  // A second import of the same path would return the first bundle.
  const outfile = join(folder, `${randomUUID()}.mjs`)
  const contents = paths.map((path) => `export * from './${path}.ts'`).join('\n')
  const stdin = { contents, resolveDir: folder }
  await build({ stdin, outfile, bundle: true, packages: 'external', format: 'esm', platform: 'node' })
  return import(pathToFileURL(outfile).href)
}

export interface Release extends RecordedRows {
  readonly version: string
}

/** What the releases left in users' tables, queues and buckets, oldest first. One that changed nothing is left out. */
export function recordedReleases(): readonly Release[] {
  const changed = RELEASES.filter((version) => existsSync(join(RECORDINGS, version, 'rows.json')))
  return changed.map((version) => ({ version, ...JSON.parse(recorded(version, 'rows.json')) }))
}
