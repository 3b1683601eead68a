import { on } from 'serverless-outbox'
import { type RecordedEvent, recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { thingHappened } from '../support/events.js'

/** Commits transactions with events of these versions. Each event's text is its position in the history. */
async function commitHistory(transactions: number[][]): Promise<readonly RecordedEvent[]> {
  const { outbox, events } = recordOutbox()
  let place = 0
  for (const versions of transactions)
    await outbox.transact((tx) => {
      for (const aggregateVersion of versions)
        tx.publish(thingHappened.create({ aggregateId: 'a', aggregateVersion, data: { text: `${place++}` } }))
    })
  return events
}

function setUp() {
  const handled: number[] = []
  const { deliver } = recordConsumer({
    allEventsOf: 'Thing',
    inbox: { effects: 'transaction' },
    hold: { start: 'first' },
    events: [on(thingHappened, ({ data }) => handled.push(Number(data.text)))],
  })
  return { deliver, handled }
}

// biome-ignore format: one history per line
const HISTORIES = [
  [[1, 1], [2, 2]],
  [[1, 2], [3, 3]],
  [[1, 1, 1], [2, 2, 3], [4, 5, 5]],
  [[1, 2, 2], [3, 3, 3], [4]],
]

it.each(HISTORIES.map((versions) => [versions]))(
  'handles the transactions %j in order, although they arrive reversed',
  async (versions) => {
    const events = await commitHistory(versions)
    const { deliver, handled } = setUp()

    // At each point of the history, every later event arrives before the one that is due.
    for (const place of events.keys()) await deliver(...events.slice(place).toReversed())

    expect(handled).toEqual([...events.keys()])
  },
)

it('handles the events of a writer that sets no versionIndex', async () => {
  const events = await commitHistory(HISTORIES[2] ?? [])
  const { deliver, handled } = setUp()

  await deliver(
    ...events.map((event) => ({ ...event, metadata: { ...event.metadata, versionIndex: undefined } })),
  )

  expect(handled).toEqual([...events.keys()])
})
