import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { packageManifest } from '../../lib/util/package-manifest.js'
import { LAST_RELEASE, RELEASES, recorded } from '../support/earlier-releases.js'

it("the changelog's newest release is the one that the upgrade is tested from", () => {
  const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8')
  // A changelog that has only unreleased changes belongs to a -dev version, which the next test checks.
  const [, newest = LAST_RELEASE] = /^## \[(\d.*?)\]/m.exec(changelog) ?? []
  expect(newest).toBe(LAST_RELEASE)
})

it("the package's version is the newest release, or the -dev version of one that does not exist yet", () => {
  const { version } = packageManifest()
  if (version.endsWith('-dev')) expect(RELEASES).not.toContain(version.replace(/-dev$/, ''))
  else expect(version).toBe(LAST_RELEASE)
})

it('each release has recorded a commit of its own', () => {
  expect(new Set(RELEASES.map((version) => recorded(version, 'commit.txt'))).size).toBe(RELEASES.length)
})
