import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { packageManifest } from '../../lib/util/package-manifest.js'
import { RELEASES, recorded } from '../support/earlier-releases.js'

it('every release in the changelog is recorded, so later code is tested against it', () => {
  const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8')
  const versions = [...changelog.matchAll(/^## \[(\d.*?)\]/gm)].map(([, version]) => version)
  expect(versions.reverse()).toEqual(RELEASES)
})

it("the package's version is the newest release, or the -dev version of one that does not exist yet", () => {
  const { version } = packageManifest()
  if (version.endsWith('-dev')) expect(RELEASES).not.toContain(version.replace(/-dev$/, ''))
  else expect(version).toBe(RELEASES.at(-1))
})

it('each release has recorded a commit of its own', () => {
  expect(new Set(RELEASES.map((version) => recorded(version, 'commit.txt'))).size).toBe(RELEASES.length)
})
