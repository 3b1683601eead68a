import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import type { LocalCloud } from '../../../../local/cloud/index.js'
import { watchAlarms } from '../../../console/watch/firing-alarms.js'

it.each([
  ['reports no alarms during a skip, because the gauges are out of date', 200, []],
  ['reports the alarms once a skip has ended', 100, [[{ name: 'backlog', meaning: 'Too old' }]]],
])('%s', async (_title, to, expected) => {
  const cloud = {
    clock: { now: () => 100, sleep: async () => undefined, skips: [{ from: 0, to }] },
    alarms: {
      all: () => [{ name: 'backlog', properties: {} }],
      statusOf: () => ({ state: 'ALARM', reason: 'Too old' }),
    },
  }
  const reports: unknown[] = []
  const stop = watchAlarms(cloud as unknown as LocalCloud, (firing) => reports.push(firing))
  await setImmediate()
  await stop()
  expect(reports).toEqual(expected)
})
