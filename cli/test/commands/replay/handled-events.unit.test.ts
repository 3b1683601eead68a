import { expect, it } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { countHandledEvents } from '../../../commands/replay/handled-events.js'

const DAY = 86_400_000
const NOW = 100 * DAY
const inbox = { tableName: 'inbox', keys: DEFAULT_KEYS, ttlSeconds: 35 * 86_400 }
const sentOn = (day: number) => ({ obInboxStatus: 'COMPLETED', obInProgressUntil: day * DAY })

/** Counts a replay of one named event to `Mail`, whose inbox answers with this record or error. */
function count(record: object | Error, before?: object) {
  const send = async ({ input }: { input: { RequestItems: { inbox: { Keys: object[] } } } }) => {
    if (record instanceof Error) throw record
    return { Responses: { inbox: input.RequestItems.inbox.Keys.map((key) => ({ ...key, ...record })) } }
  }
  const consumer = async () => ({ name: 'Mail', inbox, effects: 'outside' })
  async function* read() {
    yield { kind: 'event', event: { eventId: 'e' } }
  }
  return countHandledEvents(
    { clients: { documents: { send } }, consumer } as never,
    { plan: { filters: { eventId: 'e' } }, source: { read }, before } as never,
    { name: 'Mail', queueArn: '' },
    NOW,
    { progress: () => undefined },
  )
}

it('does not count an expired record that DynamoDB has yet to delete', async () => {
  expect(await count(sentOn(66))).toMatchObject({ count: 1, refusal: expect.any(String) })
  expect(await count(sentOn(64))).toEqual({ count: 0, text: 'Mail has already handled 0 of 1 event' })
})

it('lets a resumed replay end, although the rest is handled', async () => {
  expect(await count(sentOn(99), { progress: {} })).toEqual({ count: 1, text: expect.any(String) })
})

it('says that it has no count if the role may not read the inbox', async () => {
  const denied = Object.assign(new Error('No'), { name: 'AccessDeniedException' })
  expect(await count(denied)).toEqual({ text: expect.stringMatching(/^cannot tell how many.*grantOperate/) })
})
