import { expect, it } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { describeAllHandled, withoutHandled } from '../../../commands/replay/named-events.js'

const consumer = {
  name: 'Mail',
  effects: 'outside',
  inbox: { tableName: 'inbox', keys: DEFAULT_KEYS, ttlSeconds: 86_400 },
}
const filters = { eventId: 'e' }
const HANDLED = { obInboxStatus: 'COMPLETED' }

/** A replay of one named event to `Mail`, whose inbox answers with this record or error. */
function replayWith(record) {
  const send = async ({ input }) => {
    if (record instanceof Error) throw record
    return { Responses: { inbox: input.RequestItems.inbox.Keys.map((key) => ({ ...key, ...record })) } }
  }
  async function* read() {
    yield { kind: 'event', event: { eventId: 'e' } }
  }
  const source = withoutHandled({ read }, { clients: { documents: { send } }, consumer, filters })
  return { plan: { consumer, filters }, source }
}

it('lets a resumed replay end, although the rest is handled', async () => {
  expect(await describeAllHandled(replayWith(HANDLED))).toMatch(/^Mail has already handled/)
  expect(await describeAllHandled({ ...replayWith(HANDLED), before: { progress: {} } })).toBeUndefined()
})

it('yields no event if the role may not read the inbox', async () => {
  const { source } = replayWith(Object.assign(new Error('No'), { name: 'AccessDeniedException' }))
  await expect(source.read().next()).rejects.toThrow(/^Cannot read the inbox of Mail: .*grantOperate/)
})
