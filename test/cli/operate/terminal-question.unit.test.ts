import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { terminalQuestion } from '../../../lib/cli/terminal.js'

it.each([
  ['an answer', 'yes\r', 'yes'],
  ['Ctrl-C', '\u0003', ''],
  ['Ctrl-D', '\u0004', ''],
])('terminalQuestion handles %s', async (_, keys, answer) => {
  const input = new PassThrough()
  const output = new PassThrough()
  const answered = terminalQuestion('Do it? ', { input, output })
  input.write(keys)
  expect(await answered).toBe(answer)
  expect(String(output.read())).toContain('Do it? ')
})
