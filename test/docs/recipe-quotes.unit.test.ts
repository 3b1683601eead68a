import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { codeBlocks, isRecipe, PAGES } from '../support/docs/pages.js'

const SOURCE_LINK = /\]\(([^)]+\.(?:ts|yml))\)/g
const TERMINAL = ['sh', 'console']
const INDENTS = ['', '  ', '    ']

it.each(PAGES.filter(isRecipe))(
  '%s: each block of code is an exact quote from the file that is linked above it',
  (page) => {
    const blocks = codeBlocks(page).filter(({ language }) => !TERMINAL.includes(language))
    expect(blocks).not.toEqual([])
    for (const { line, before, code } of blocks) {
      const link =
        [...before.matchAll(SOURCE_LINK)].at(-1)?.[1] ??
        expect.unreachable(`${page}:${line} needs a link to its source file`)
      const source = `\n${readFileSync(join(dirname(page), link), 'utf8')}`
      const isQuote = INDENTS.some((indent) => source.includes(`\n${code.replace(/^(?=.)/gm, indent)}`))
      expect(isQuote, `${page}:${line} differs from ${link}`).toBe(true)
    }
  },
)
