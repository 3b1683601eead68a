import type { LocalCloud } from 'serverless-outbox/local'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'

/** A run of scheduled `verify` can wait this long for a queue's counts. */
const RUN_TIME = 2 * MINUTE

/** Lets the next full hour's run of scheduled `verify` start and finish. */
export function passFullHour({ clock }: LocalCloud): Promise<void> {
  return clock.advance(HOUR - (clock.now() % HOUR) + RUN_TIME)
}
