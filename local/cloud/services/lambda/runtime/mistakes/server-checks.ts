// `outbox local --as … --check-calls` loads the bundle of this file into each Node process of its command, before that
// process's own code.

import { subscribe } from 'node:diagnostics_channel'
import { warnOfMistakes } from './mistakes.js'

// npm and other tools can replace NODE_OPTIONS. Without this line, a server that lacks the checks would look clean.
let isAnnounced = false
subscribe('serverless-outbox.transaction.start', () => {
  if (!isAnnounced) console.error('--check-calls is watching the transactions of this process.')
  isAnnounced = true
})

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
