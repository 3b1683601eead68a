import { expect, it } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { readEarlierReplays } from '../../../commands/replay/earlier-replays.js'
import { newRecord } from '../../../replay/new-record.js'
import { NO_PROGRESS } from '../../../replay/replay-plan.js'
import { RESEND_FILTER } from '../../../replay/replay-records.js'

const RAN_AT = 5_000
const FORGOTTEN_UNTIL = 9_000

function item(plan: object = {}, changes: object = {}) {
  const consumer = { name: 'View', stack: 'Shop' }
  const whole = { from: 'rows', filters: {}, eventBusArn: 'bus', skipMalformed: false, consumer, ...plan }
  const record = newRecord({ outboxName: 'Shop', by: 'ann', plan: whole as never, now: RAN_AT })
  return { outboxReplay: { ...record, state: 'done', progress: { ...NO_PROGRESS, sent: 1 }, ...changes } }
}

/** The start of each replay that may have reached `View`, which was called `List` at the time. */
async function startsOf(Items: object[], { takesReplays = false } = {}) {
  const patterns = [takesReplays ? {} : { 'replay-name': [{ exists: false }] }]
  const period = { patterns, unprovenPatterns: [] }
  const periods = [
    { ...period, from: RAN_AT + 1, name: 'View' },
    { ...period, from: 0, name: 'List' },
  ]
  const replays = await readEarlierReplays(
    {
      clients: { documents: { send: async () => ({ Items }) } },
      outbox: { name: 'Shop', keys: DEFAULT_KEYS },
    } as never,
    {
      subscription: { name: 'View', periods } as never,
      forgottenUntil: FORGOTTEN_UNTIL,
      resumedId: 'resumed',
    },
  )
  return replays.map(({ from }) => from)
}

it.each([
  ['to the consumer', item()],
  ['to its former name', item({ consumer: { name: 'List', stack: '' } })],
  ['that was killed before it saved a count', item({}, { state: 'running', progress: NO_PROGRESS })],
])('counts a replay %s', async (_, stored) => {
  expect(await startsOf([stored])).toEqual([RAN_AT])
})

it.each([
  ['to another consumer', item({ consumer: { name: 'Mail', stack: 'Shop' } })],
  ['that sent nothing', item({}, { progress: NO_PROGRESS })],
  ['that is being resumed', item({}, { id: 'resumed' })],
  ['that was a resend', item({ filters: RESEND_FILTER })],
])('does not count a replay %s', async (_, stored) => {
  expect(await startsOf([stored])).toEqual([])
})

it('counts a replay to the bus only if the consumer took replays', async () => {
  const toBus = item({ consumer: undefined })
  expect(await startsOf([toBus])).toEqual([])
  expect(await startsOf([toBus], { takesReplays: true })).toEqual([RAN_AT])
})

it('assumes a forgotten replay if a record was edited', async () => {
  expect(await startsOf([{ outboxReplay: 'edited' }])).toEqual([FORGOTTEN_UNTIL])
})
