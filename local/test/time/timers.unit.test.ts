import { expect, it, onTestFinished } from 'vitest'
import { Activity, InFlight } from '../../cloud/time/activity.js'
import { MINUTE, NEVER } from '../../cloud/time/clock.js'
import { Timers } from '../../cloud/time/timers.js'
import { VirtualClock } from '../../cloud/time/virtual-clock.js'

it('a skip leaves out an idle run even if it stops at that very time for another schedule', async () => {
  const activity = new Activity()
  const clock = new VirtualClock(activity)
  const stopping = new AbortController()
  onTestFinished(() => {
    stopping.abort()
    clock.stop()
  })
  const timers = new Timers({ clock, inFlight: new InFlight(activity), stopping: stopping.signal })
  const first = clock.now() + MINUTE
  const occurrences = { from: (time: number) => first + Math.ceil((time - first) / MINUTE) * MINUTE }
  const runs = { idle: 0, other: 0 }
  const skipRule = { nextWork: async () => NEVER, onLeftOut: () => undefined }
  timers.start('idle', { occurrences, from: first, skipRule, onDue: () => runs.idle++ })
  timers.start('other', { occurrences, from: first, onDue: () => runs.other++ })

  await clock.skip('30m 1s')
  // The last three minutes' runs always happen.
  expect(runs).toEqual({ idle: 3, other: 30 })
})
