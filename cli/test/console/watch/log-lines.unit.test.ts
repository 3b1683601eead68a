import { expect, it } from 'vitest'
import { readErrorLine } from '../../../console/watch/log-lines.js'

it.each([
  [
    'time\trequest\tERROR\tInvoke Error\t{"errorType":"TypeError","errorMessage":"No lines"}',
    'TypeError: No lines',
  ],
  ['time\trequest\tERROR\tCould not save', 'Could not save'],
  ['{"level":"ERROR","message":"Could not save","error":{"message":"No table"}}', 'Could not save: No table'],
  ['{"level":"INFO","message":"Saved"}', undefined],
  ['time\trequest\tINFO\tSaved', undefined],
])('finds the error, if there is one, in the line %s', (line, error) => {
  expect(readErrorLine(line)).toBe(error)
})

it('cuts a long error short', () => {
  expect(readErrorLine(`time\trequest\tERROR\t${'x'.repeat(10_000)}`)).toMatch(/^x{500} …$/)
})
