import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'

const PROGRAM = `
  const busy = setTimeout(() => {}, 60_000)
  process.on('SIGTERM', () => { console.log('stopped cleanly'); clearTimeout(busy) })
  console.error('running')`

it('a script gets SIGTERM when npm kills the shell that runs it', async () => {
  // The second command keeps the shell from replacing itself with Node.
  const script = 'node --import tsx --import ./scripts/end-with-shell.ts -e "$0"; true'
  const shell = spawn('sh', ['-c', script, PROGRAM])
  const printed = text(shell.stdout)
  await once(shell.stderr, 'data')
  shell.kill('SIGTERM')
  expect(await printed).toBe('stopped cleanly\n')
})
