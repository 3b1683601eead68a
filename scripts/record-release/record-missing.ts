import { access, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Records the files that the folder does not have yet. Existing files are never overwritten, because they describe what
 * users are running.
 *
 * @returns the names of the files that were written
 * @throws Error when the folder already has all of them
 */
export async function recordMissing(folder: string, recorders: readonly Recorder[]): Promise<string[]> {
  const missing: Recorder[] = []
  for (const recorder of recorders) if (!(await exists(join(folder, recorder.file)))) missing.push(recorder)
  if (missing.length === 0)
    throw new Error(
      `Expected \`version\` in package.json to be new, got one that is recorded in ${folder}: raise it, or delete the files if this version was never released`,
    )
  for (const { file, record } of missing) {
    const text = await record()
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, file), text, { flag: 'wx' })
  }
  return missing.map(({ file }) => file)
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}

/** Produces one file in a release's folder. */
export interface Recorder {
  /** The file's name. */
  readonly file: string
  /** Returns the file's content, as the current code produces it. */
  readonly record: () => Promise<string>
}
