// `outbox local --as … --check-calls` loads the bundle of this file into each Node process of its command, before that
// process's own code.

import { subscribe } from 'node:diagnostics_channel'
import { isDisabled, warnOfMistakes } from './mistakes.js'

// npm and other tools can replace NODE_OPTIONS. Without this line, a server that lacks the checks would look clean.
let isAnnounced = false
subscribe('serverless-outbox.transaction.start', () => {
  if (!isAnnounced) console.error('--check-calls is watching the transactions of this process.')
  isAnnounced = true
})

const nodeOptions: string = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
const hasNoWarnings: boolean = process.env['NODE_NO_WARNINGS'] === '1' || /--no[-_]warnings/.test(nodeOptions)
const given = new Set<string>()

warnOfMistakes('server', (text, code) => {
  if (given.has(text)) return
  given.add(text)
  const message = `Your server ${text}. If you meant it, add \`--disable-warning=${code}\` to NODE_OPTIONS.`
  process.emitWarning(message, { type: 'OutboxWarning', code })
  // If Node prints no warnings, the server would look clean. Some programs turn them off by removing Node's listener.
  const isHidden = hasNoWarnings || process.listenerCount('warning') === 0
  if (isHidden && !isDisabled(code, nodeOptions)) console.error(`[${code}] OutboxWarning: ${message}`)
})
