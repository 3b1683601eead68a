import processes, { type SpawnSyncOptions } from 'node:child_process'
import { afterEach, beforeEach, type MockInstance, vi } from 'vitest'
import { givenWarnings } from '../../lib/util/warn-once.js'

/** Captures stdout and stderr in each test of the file. The returned function gives the text so far. */
export function capturedOutput(): () => string {
  const written: string[] = []
  beforeEach(() => {
    written.length = 0
    for (const stream of [process.stdout, process.stderr])
      vi.spyOn(stream, 'write').mockImplementation((chunk) => {
        written.push(String(chunk))
        return true
      })
  })
  afterEach(() => {
    vi.restoreAllMocks()
  })
  return () => written.join('')
}

/** The warnings that the current test has emitted, as `CODE: message`. Each test starts as if none had been given. */
export function emittedWarnings(): () => string[] {
  let emitWarning: MockInstance<(message: string, options?: { type?: string; code?: string }) => void>
  beforeEach(() => {
    givenWarnings().clear()
    emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  })
  afterEach(() => emitWarning.mockRestore())
  return () =>
    emitWarning.mock.calls
      .filter(([, options]) => options?.type === 'OutboxWarning')
      .map(([message, options]) => `${options?.code}: ${message}`)
}

/** Runs code that bundles functions, without the progress lines of the CDK and esbuild. A failure still has their output. */
export function bundleQuietly<Result>(bundle: () => Result): Result {
  const { spawnSync } = processes
  const piped = (command: string, args: readonly string[], options: SpawnSyncOptions) =>
    spawnSync(command, args, { ...options, stdio: 'pipe' })
  const spies = [
    vi.spyOn(process.stderr, 'write').mockReturnValue(true),
    vi.spyOn(processes, 'spawnSync').mockImplementation(piped as typeof spawnSync),
  ]
  try {
    return bundle()
  } finally {
    for (const spy of spies) spy.mockRestore()
  }
}
