import { expect, it } from 'vitest'
import { findLoggedError } from '../../../console/watch/log-lines.js'

const stdout = (text: string) => ({ text, isStderr: false })
const stderr = (text: string) => ({ text, isStderr: true })

it.each([
  [[stderr('Could not save\n'), stdout('Done\n')], 'Could not save'],
  [[stdout('TypeError: No lines\n    at a (a.js:1:1)\n'), stderr('Slow request\n')], 'TypeError: No lines'],
  [
    [stderr('Error: Denied\n    at a (a.js:1:1)\n    at b (b.js:1:1) {\n  code: 7\n}\n')],
    'Error: Denied { code: 7 }',
  ],
  [
    [stdout('{"level":"ERROR","message":"Could not save","error":{"message":"No table"}}')],
    'Could not save: No table',
  ],
  [[stderr('{"level":"WARN","message":"Slow"}'), stdout('Saved\n')], undefined],
  [[stderr('(node:1) Warning: This version is deprecated\n')], undefined],
])('finds the error, if there is one, in the output %j', (output, error) => {
  expect(findLoggedError(output)).toBe(error)
})

it('cuts a long error short', () => {
  expect(findLoggedError([stderr('x'.repeat(10_000))])).toMatch(/^x{500} …$/)
})
