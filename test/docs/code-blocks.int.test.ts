import { expect, it } from 'vitest'
import { WRITTEN_PAGES } from '../support/docs/pages.js'
import { compileBlocks } from './compile-blocks.js'

// The timeout is long because the compiler loads the CDK's types.
it('every TypeScript block in the docs compiles', { timeout: 180_000 }, async () => {
  // Recipes quote source files, which `tsc` compiles. test/recipes/pages.unit.test.ts compares the two.
  const pages = WRITTEN_PAGES.filter((page) => !page.startsWith('docs/recipes/'))
  const errors = await compileBlocks(pages)
  expect(errors.join('\n')).toBe('')
})
