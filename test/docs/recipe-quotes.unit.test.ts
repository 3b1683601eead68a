import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { codeBlocks, isRecipe, PAGES } from '../support/docs/pages.js'

const SOURCE_LINK = /\]\(([^)]+\.(?:ts|yml))\)/g
const TERMINAL = ['sh', 'console']
const INDENTS = [0, 2, 4, 6, 8, 10].map((width) => ' '.repeat(width))

const INDEX = 'examples/README.md'
const RECIPES = PAGES.filter(isRecipe)

const quotesOf = (page: string) => codeBlocks(page).filter(({ language }) => !TERMINAL.includes(language))

// A recipe needs no quote, so the test below would also pass if it found none at all.
it('the recipes have quotes to check', () => {
  expect(RECIPES.filter((page) => quotesOf(page).length > 0)).toContain('examples/recipes/payment/README.md')
})

it.each(RECIPES)('%s: each block of code is an exact quote from the file that is linked above it', (page) => {
  for (const { line, before, code } of quotesOf(page)) {
    const link =
      [...before.matchAll(SOURCE_LINK)].at(-1)?.[1] ??
      expect.unreachable(`${page}:${line} needs a link to its source file`)
    const source = `\n${readFileSync(join(dirname(page), link), 'utf8')}`
    const isQuote = INDENTS.some((indent) => source.includes(`\n${code.replace(/^(?=.)/gm, indent)}`))
    expect(isQuote, `${page}:${line} differs from ${link}`).toBe(true)
  }
})

it("the index links to each example's README exactly once, because the site makes its sidebar from those links", () => {
  const sections = readFileSync(INDEX, 'utf8').split(/^## /m).slice(1).join('')
  const linked = [...sections.matchAll(/\]\(([^#)]+\.md)\)/g)].map(([, link]) => `examples/${link}`)
  expect(linked.toSorted()).toEqual(PAGES.filter((page) => page.startsWith('examples/') && page !== INDEX))
})
