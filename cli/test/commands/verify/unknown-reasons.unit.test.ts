import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { UNKNOWN_REASONS } from '../../../commands/verify/unknown-reasons.js'

it('the page lists every reason with its code and next step', () => {
  const rows = readFileSync('docs/verify.md', 'utf8').matchAll(/^\| `(\w+)` +\| (.+)\. +\| (.+)\. +\|$/gm)
  expect(Object.fromEntries([...rows].map(([, code, sentence, next]) => [code, { sentence, next }]))).toEqual(
    UNKNOWN_REASONS,
  )
})
