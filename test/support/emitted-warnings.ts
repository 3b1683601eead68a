import { afterEach, beforeEach, type MockInstance, vi } from 'vitest'
import { givenWarnings } from '../../lib/util/warn-once.js'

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
