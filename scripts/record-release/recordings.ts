// Each release has a folder with the files that changed in it. For any other file, the release before it counts.

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const RECORDINGS: string = fileURLToPath(new URL('../../test/upgrade/releases', import.meta.url))

/** Produces one file of a release's recording. */
export interface Recorder {
  /** The file's name. */
  readonly file: string
  /** Returns the file's content, as the current code produces it. */
  readonly record: () => Promise<string>
  /** Replaces the values that don't count as a change. @default - every byte counts */
  readonly normalise?: (text: string) => string
}

const compareVersions = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true })

/** Returns the recorded versions, oldest first. */
export function listVersions(root: string): string[] {
  return readdirSync(root).sort(compareVersions)
}

/** Reads a file from this version's folder, or else from the latest earlier folder that has it. */
export function readRecording(root: string, version: string, file: string): string | undefined {
  const path = listVersions(root)
    .filter((other) => compareVersions(other, version) <= 0)
    .map((other) => join(root, other, file))
    .findLast(existsSync)
  return path === undefined ? undefined : readFileSync(path, 'utf8')
}

/**
 * Records a new version, and returns the paths of the files that it wrote.
 *
 * @throws Error if the version is already recorded, because that recording describes what users are running
 */
export async function recordChanges(
  root: string,
  version: string,
  recorders: readonly Recorder[],
): Promise<string[]> {
  const folder = join(root, version)
  if (existsSync(folder))
    throw new Error(
      `Expected \`version\` in package.json to be new, got one that is recorded in ${folder}: raise it, or delete that folder if this version was never released`,
    )
  const changed = new Map<string, string>()
  for (const { file, record, normalise = (text: string) => text } of recorders) {
    const text = await record()
    const before = readRecording(root, version, file)
    if (before === undefined || normalise(before) !== normalise(text)) changed.set(join(folder, file), text)
  }
  // Write only after every recorder has succeeded, because a missing file means "unchanged".
  mkdirSync(folder)
  for (const [path, text] of changed) writeFileSync(path, text)
  return [...changed.keys()]
}
