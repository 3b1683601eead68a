import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, inject, it } from 'vitest'
import { importBundled } from '../../support/earlier-releases.js'

declare module 'vitest' {
  interface ProvidedContext {
    /** Each release, and where it is checked out. */
    readonly releases: readonly { readonly version: string; readonly folder: string }[]
  }
}

const releases = inject('releases')

it.for(releases)("the tests of $version get today's code for every public name", async ({ folder }) => {
  for (const entry of ['index', 'cdk/index', 'testing/index']) {
    const released = Object.entries(await importBundled<object>(folder, [`lib/${entry}`]))
    const today = await import(join(folder, `../../dist/lib/${entry}.js`))
    expect(released).not.toEqual([])
    for (const [name, value] of released) expect(value, name).toBe(today[name])
  }
})

it.for(releases)(
  "the examples, exports and shared props of $version compile against today's types",
  ({ folder }) => {
    const tsc = join(createRequire(import.meta.url).resolve('typescript/package.json'), '../bin/tsc')
    const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', folder], { encoding: 'utf8' })
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' })
  },
)
