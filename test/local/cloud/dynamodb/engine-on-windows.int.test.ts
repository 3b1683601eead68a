import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startDynoxide } from '../../../../local/cloud/dynamodb/engine.js'
import { isRunning } from '../../../support/processes.js'

/** A fake engine that saves its process ID and its parent's. */
const SAVE_PROCESS_IDS = `#!/bin/sh
echo "$$ $PPID" > "$0.ids"
echo "listening on $2"
exec sleep 600
`

it('on Windows, startDynoxide starts the engine without a shell and stops it without a process group', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'engine-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const binary = join(folder, 'dynoxide.exe')
  await writeFile(binary, SAVE_PROCESS_IDS, { mode: 0o755 })
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  onTestFinished(() => platform.mockRestore())

  const engine = await startDynoxide(binary, 'key')
  const [pid = 0, parent] = (await readFile(`${binary}.ids`, 'utf8')).split(' ').map(Number)
  await engine.stop()
  expect(parent).toBe(process.pid)
  expect(await isRunning(pid)).toBe(false)
})
