import type { LocalCloud } from '../../cloud/index.js'
import { MINUTE } from '../../cloud/time/clock.js'

/** The clock also runs by itself. A test that counts minutes starts here, so that none ends between two of its steps. */
export function advanceToNextMinute({ clock }: LocalCloud): Promise<void> {
  return clock.advance(MINUTE - (clock.now() % MINUTE))
}
