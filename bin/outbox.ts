#!/usr/bin/env node
import { getEventListeners } from 'node:events'
import { output } from '../cli/commands/interrupt.js'
import { run } from '../cli/commands/run.js'
import { EXIT_CODE, processTerminal } from '../cli/commands/terminal.js'

const terminal = processTerminal(process, () => {
  if (output.signal.aborted) return
  output.abort()
  // Commands that change something listen to this signal. A local cloud only listens to Ctrl-C.
  if (getEventListeners(output.signal, 'abort').length === 0) process.emit('SIGINT')
})

// A stream may report a full disk only after the command has finished.
process.once('exit', () => {
  if (terminal.isCut()) process.exitCode = EXIT_CODE.failed
})

process.exitCode = await run(process.argv.slice(2), terminal)
