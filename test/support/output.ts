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
  let emitWarning: MockInstance<(message: string, options?: { code?: string }) => void>
  beforeEach(() => {
    givenWarnings().clear()
    emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  })
  afterEach(() => emitWarning.mockRestore())
  return () =>
    emitWarning.mock.calls
      .filter(([, options]) => options?.code?.startsWith('OUTBOX_'))
      .map(([message, options]) => `${options?.code}: ${message}`)
}
