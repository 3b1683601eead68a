import { expect, it } from 'vitest'
import { isRecipe, PAGES } from '../support/docs/pages.js'
import { compileBlocks } from './compile-blocks.js'

// The timeout is long because the compiler loads the CDK's types.
it('every TypeScript block in the docs compiles, and so does each `@example`, which the reference shows', async () => {
  // Recipes quote source files, which `tsc` compiles. recipe-quotes.unit.test.ts compares the two.
  const pages = PAGES.filter((page) => !isRecipe(page))
  const errors = await compileBlocks(pages)
  expect(errors.join('\n')).toBe('')
})
