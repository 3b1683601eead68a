import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { thirdPartyNotices } from '../../scripts/third-party-notices.js'
import { assertListed } from '../../scripts/try-package/notices.js'

type Package = readonly [folder: string, manifest: object, files?: Readonly<Record<string, string>>]

/** @returns the root of a project that has these packages */
function setUp(...packages: readonly Package[]): string {
  const root = mkdtempSync(join(tmpdir(), 'notices-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [folder, manifest, files] of packages) {
    const path = join(root, 'node_modules', folder)
    mkdirSync(path, { recursive: true })
    for (const [name, text] of Object.entries({ ...files, 'package.json': JSON.stringify(manifest) }))
      writeFileSync(join(path, name), text)
  }
  return root
}

const mit = (name: string, version = '1.0.0'): object => ({ name, version, license: 'MIT' })

it('lists each bundled package once, above the notice that it shares with others', async () => {
  const root = setUp(
    ['@scope/a', mit('@scope/a'), { LICENSE: 'Shared' }],
    ['b', mit('b'), { 'license.md': 'Shared' }],
    ['unused', mit('unused'), { LICENSE: 'Shared' }],
  )
  const files = [
    'lib/own.ts',
    'node_modules/b/1.js',
    'node_modules/b/2.js',
    join(root, 'node_modules/@scope/a/x.js'),
  ]
  expect(await thirdPartyNotices(root, files)).toMatch(
    /-\n\n@scope\/a@1\.0\.0 \(MIT\)\nb@1\.0\.0 \(MIT\)\n\nShared\n$/,
  )
})

it('lists the nested copy that was bundled, also if its path is a Windows path', async () => {
  const root = setUp(['b', mit('b')], ['a/node_modules/b', mit('b', '2.0.0')])
  const notices = await thirdPartyNotices(root, ['node_modules\\a\\node_modules\\b\\index.js'])
  expect(notices.match(/^\S+@.+$/gm)).toEqual(['b@2.0.0 (MIT)'])
})

it("includes a package's NOTICE file after its licence", async () => {
  const root = setUp(['a', mit('a'), { LICENSE: 'Terms', NOTICE: 'Credits' }])
  expect(await thirdPartyNotices(root, ['node_modules/a/index.js'])).toContain('Terms\nCredits')
})

it("gives the licence's name for a package that ships no notice", async () => {
  const notices = await thirdPartyNotices(setUp(['a', mit('a')]), ['node_modules/a/index.js'])
  expect(notices).toContain('a@1.0.0 (MIT)\n\nThese packages ship no notice.')
})

it('the trial fails if a bundled package is not listed', async () => {
  const listed = 'node_modules/a/index.js'
  const notices = await thirdPartyNotices(setUp(['a', mit('a')]), [listed])
  expect(assertListed(notices, [listed, 'lib/own.ts'])).toEqual({ listed: 1, found: 1 })
  expect(() => assertListed(notices, [listed, '../node_modules/@scope/b/index.js'])).toThrow(
    'to list @scope/b',
  )
})

it.each(['AGPL-3.0-or-later', '(MIT AND GPL-2.0)', undefined])(
  'the trial fails if a bundled package has the licence %s',
  async (license) => {
    const notices = await thirdPartyNotices(setUp(['a', { ...mit('a'), license }]), [
      'node_modules/a/index.js',
    ])
    expect(() => assertListed(notices, [])).toThrow(`permissive licences, got a (${license ?? 'no licence'})`)
  },
)
