import type { LocalCloud } from 'serverless-outbox/local'
import { onTestFinished, vi } from 'vitest'
import { systemClock } from '../../../lib/util/clock.js'

/** Until the test ends, a command that sleeps only sets its own clock forward. The cloud's time stays. */
export function skipWaits(now: () => number = Date.now): void {
  let skipped = 0
  const spies = [
    vi.spyOn(systemClock, 'now').mockImplementation(() => now() + skipped),
    vi.spyOn(systemClock, 'sleep').mockImplementation(async (milliseconds) => {
      skipped += milliseconds
    }),
  ]
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })
}

/** Until the test ends, a command that sleeps moves the cloud's clock, so what it polls for can happen. */
export function waitInCloudTime({ clock }: LocalCloud): void {
  const sleep = vi.spyOn(systemClock, 'sleep').mockImplementation((duration) => clock.advance(duration))
  onTestFinished(() => sleep.mockRestore())
}
