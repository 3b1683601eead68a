import { onTestFinished, vi } from 'vitest'

/** Keeps the process warnings out of this test's output, and returns a function that lists them. */
export function captureProcessWarnings(): () => string[] {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  onTestFinished(() => emitWarning.mockRestore())
  return () => emitWarning.mock.calls.map(([warning]) => String(warning))
}
