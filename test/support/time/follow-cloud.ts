import type { LocalCloud } from 'serverless-outbox/local'
import { vi } from 'vitest'
import { systemClock } from '../../../lib/util/clock.js'

/** Until the file ends, the writers and commands in this process have the cloud's time, also after a test has moved it. */
export function followCloudClock({ clock }: LocalCloud): void {
  vi.spyOn(systemClock, 'now').mockImplementation(clock.now)
}
