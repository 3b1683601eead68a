import { expect, it } from 'vitest'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'
import { compileBlocks } from './compile-blocks.js'

const WRONG = 'test/docs/wrong-page.md'

/** `<page>:<line>: <message>` */
function malformedJson(page: string): readonly string[] {
  return codeBlocks(page)
    .filter(({ language }) => language === 'json')
    .flatMap(({ line, code }) => {
      try {
        JSON.parse(code)
        return []
      } catch (error) {
        return [`${page}:${line}: ${error}`]
      }
    })
}

// The compiler loads the types of the CDK.
it('every TypeScript block compiles, and a wrong one is told', { timeout: 180_000 }, async () => {
  // Recipes quote source files, which `tsc` compiles. test/recipes/pages.unit.test.ts compares the two.
  const pages = WRITTEN_PAGES.filter((page) => !page.startsWith('docs/recipes/'))
  const errors = await compileBlocks([...pages, WRONG])
  const told = errors.filter((error) => error.startsWith(WRONG))
  expect(errors.filter((error) => !told.includes(error)).join('\n')).toBe('')
  expect(told).toEqual([
    `${WRONG}:8: TS2322: Type 'string' is not assignable to type 'number'.`,
    expect.stringContaining(
      `${WRONG}:14: TS2304: Cannot find name 'total'.\n  Declare it in the block, or in test/docs/contexts/`,
    ),
  ])
})

it('every JSON block is JSON, and a wrong one is told', () => {
  expect(WRITTEN_PAGES.flatMap(malformedJson)).toEqual([])
  expect(malformedJson(WRONG)).toEqual([expect.stringMatching(/^test\/docs\/wrong-page.md:18: SyntaxError/)])
})
