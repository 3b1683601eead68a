import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findMissingFiles } from '../../../scripts/try-package/links.js'

async function findMissingIn(files: Readonly<Record<string, string>>): Promise<string[]> {
  const root = await mkdtemp(join(tmpdir(), 'packed-examples-'))
  onTestFinished(() => rm(root, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true })
    await writeFile(join(root, path), text)
  }
  return findMissingFiles(root, Object.keys(files))
}

it('finds every relative link that leads out of the package', async () => {
  expect(
    await findMissingIn({
      'docs/page.md': [
        '[a file](../examples/shop/app.ts), [a folder](../examples/shop), [a part](../examples/shop/README.md#run)',
        '[no file](../examples/shop/gone.ts), [no folder](../examples/sho), [a test](../test/shop.test.ts)',
        '![no picture](gone.png)',
      ].join('\n'),
      'examples/shop/README.md': '[here](#run), [a site](https://example.org), [no file](stack.ts)',
      'examples/shop/app.ts': '',
    }),
  ).toEqual([
    'docs/page.md: examples/shop/gone.ts',
    'docs/page.md: examples/sho',
    'docs/page.md: test/shop.test.ts',
    'docs/page.md: docs/gone.png',
    'examples/shop/README.md: examples/shop/stack.ts',
  ])
})

it('finds the files that an example imports and the package lacks', async () => {
  expect(
    await findMissingIn({
      'examples/shop/app.ts': [
        "import { Outbox } from 'serverless-outbox'",
        "import { placed } from './events.js'",
        "import './set-up.js'",
        "export { limit } from '../../lib/limits.js'",
      ].join('\n'),
      'examples/shop/events.ts': '',
    }),
  ).toEqual(['examples/shop/app.ts: examples/shop/set-up.ts', 'examples/shop/app.ts: lib/limits.ts'])
})
