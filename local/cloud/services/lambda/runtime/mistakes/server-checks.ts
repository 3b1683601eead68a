// `outbox local --as … --check-calls` loads the bundle of this file into each Node process of its command, before that
// process's own code.

import { warnOfMistakes } from './mistakes.js'

const given = new Set<string>()

warnOfMistakes('server', (text, code) => {
  if (given.has(text)) return
  given.add(text)
  process.emitWarning(
    `Your server ${text}. If you meant it, add \`--disable-warning=${code}\` to NODE_OPTIONS.`,
    {
      type: 'OutboxWarning',
      code,
    },
  )
})
