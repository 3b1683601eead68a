import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { followPage } from './follow-page.js'

// The timeout is long because the tutorial packs the package and installs the CDK.
it('the tutorial leads from an empty folder to a consumed event', { timeout: 300_000 }, async () => {
  const base = await mkdtemp(join(tmpdir(), 'outbox-getting-started-'))
  onTestFinished(() => rm(base, { recursive: true }))
  const clone = join(base, 'clone')
  // Work on a copy, including uncommitted files, so that the build does not replace files that other tests use.
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    encoding: 'utf8',
  })
  for (const file of listed.split('\0').filter((name) => existsSync(name))) await cp(file, join(clone, file))
  // This link replaces `npm ci`.
  await symlink(join(process.cwd(), 'node_modules'), join(clone, 'node_modules'))
  await followPage('docs/guide/01-start.md', clone)

  const { Resources } = JSON.parse(readFileSync(join(base, 'notes/cdk.out/Notes.template.json'), 'utf8'))
  const about = Math.round(Object.keys(Resources).length / 10) * 10
  const shown = /about (\d+) resources/.exec(readFileSync('docs/guide/01-start.md', 'utf8'))?.[1]
  expect(Number(shown), `The stack has ${Object.keys(Resources).length} resources`).toBe(about)
  const alarms = Object.values<{ Type: string }>(Resources).filter(({ Type }) => Type.endsWith('::Alarm'))
  expect(readFileSync('docs/guide/01-start.md', 'utf8')).toContain(`including ${alarms.length} alarms`)
})
