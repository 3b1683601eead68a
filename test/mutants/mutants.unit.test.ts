import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { MUTANTS } from './mutants.js'

// Running the mutants takes minutes. This shows at once that a change has left one behind.
it('each mutant quotes its source file exactly once, and names a test that exists', () => {
  const outdated = MUTANTS.filter(
    ({ file, text, killedBy }) =>
      readFileSync(file, 'utf8').split(text).length !== 2 || !existsSync(killedBy),
  )
  expect(outdated.map(({ without }) => without)).toEqual([])
})
