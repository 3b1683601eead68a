// The hourly check's own handler, with a clock that is past the generated hour.

import { systemClock } from '../../lib/util/clock.js'

Object.assign(systemClock, { now: () => Date.now() + 66 * 60_000 })

export { handler } from '../../cli/verifier/handler.js'
