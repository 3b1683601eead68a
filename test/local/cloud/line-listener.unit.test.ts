import { expect, it } from 'vitest'
import { lineListener } from '../../../local/cloud/recording/recorder.js'

it.each([
  ['text is what somebody wants to see', 'a note', ['log      Notes: a note']],
  ['structured lines are many, and for programs', '{"level":"INFO","message":"done"}', []],
  ['an error is told in any form', '{"level":"ERROR"}', ['error    Notes: {"level":"ERROR"}']],
  ['as Lambda tells it', 'now\tid\tERROR\tno', ['error    Notes: now\tid\tERROR\tno']],
])('what a function writes: %s', (_, line, told) => {
  const lines: string[] = []
  lineListener((text) => lines.push(text)).onLogLine?.({ functionName: 'Notes', line })
  expect(lines).toEqual(told)
})
