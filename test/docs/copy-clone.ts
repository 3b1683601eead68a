import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

/**
 * Copies the repository with its uncommitted files, so that `npm pack` does not replace files that other tests use.
 * @returns the copy, and the folder around it, which the test's end deletes
 */
export async function copyClone(): Promise<{ base: string; clone: string }> {
  const base = await mkdtemp(join(tmpdir(), 'outbox-clone-'))
  onTestFinished(() => rm(base, { recursive: true }))
  const clone = join(base, 'clone')
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    encoding: 'utf8',
  })
  for (const file of listed.split('\0').filter((name) => existsSync(name))) await cp(file, join(clone, file))
  // This link replaces `npm ci`.
  await symlink(join(process.cwd(), 'node_modules'), join(clone, 'node_modules'))
  return { base, clone }
}
