import { expect, it } from 'vitest'
import { lineListener } from '../../../local/cloud/recording/recorder.js'

it.each([
  ['prints plain text', 'a note', ['log      Notes: a note']],
  ['hides a structured INFO line', '{"level":"INFO","message":"done"}', []],
  ['prints a structured ERROR line as an error', '{"level":"ERROR"}', ['error    Notes: {"level":"ERROR"}']],
  [
    "prints an ERROR line in Lambda's text format as an error",
    'now\tid\tERROR\tno',
    ['error    Notes: now\tid\tERROR\tno'],
  ],
])('lineListener %s', (_, line, expected) => {
  const lines: string[] = []
  lineListener((text) => lines.push(text)).onLogLine?.({ functionName: 'Notes', line })
  expect(lines).toEqual(expected)
})
