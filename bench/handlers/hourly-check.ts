// The hourly check's own handler, with a clock that is past the generated hour.

import { shiftSystemClock } from '../../lib/util/clock.js'

shiftSystemClock(66 * 60_000)

export { handler } from '../../cli/verifier/handler.js'
