import { expect, it } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { SubscribedSource } from '../../../commands/replay/subscribed.js'

const time = new Date(START).toISOString()
const event = {
  eventId: 'e',
  eventType: 'Placed',
  aggregateType: 'Order',
  aggregateId: '1',
  detail: '{}',
  occurredAt: time,
}
const patterns = [{ 'detail-type': ['Placed'] }]

it.each([
  ['is heeded', 'Mail', 0, 'dropped'],
  ["is heeded if the stack's events lack the consumer's name", undefined, 0, 'dropped'],
  ['does not repeat a slow read at once', 'Mail', 1_000, undefined],
])('a drop during a replay %s', async (_, name, readTime, leftOut) => {
  const clock = new FakeClock()
  const Items: object[] = []
  const send = () => clock.sleep(readTime).then(() => ({ Items }))
  async function* read() {
    yield { kind: 'passed' }
    Items.push({ outboxDrop: { consumer: 'Mail', eventId: 'e', droppedAt: time } })
    await clock.sleep(2_000)
    yield { kind: 'event', event }
  }
  const source = new SubscribedSource({
    source: { read },
    deployment: { clients: { documents: { send } }, outbox: { keys: DEFAULT_KEYS } },
    subscription: {
      name: 'Mail',
      patterns,
      sources: [],
      periods: [{ from: 0, name, patterns, unprovenPatterns: [] }],
    },
    consumer: { name: 'Mail' },
    filters: {},
    clock,
  } as never)
  const items: unknown[] = []
  for await (const item of source.read()) items.push(item)
  expect(items.at(-1)).toEqual({ kind: 'event', event, leftOut })
})
