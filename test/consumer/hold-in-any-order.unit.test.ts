import { on } from 'serverless-outbox'
import { type RecordedEvent, recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { thingHappened } from '../support/events.js'

/** Commits transactions with events of these versions. Each event's text is its place in the history. */
async function history(transactions: number[][]): Promise<readonly RecordedEvent[]> {
  const { outbox, events } = recordOutbox()
  let place = 0
  for (const versions of transactions)
    await outbox.transact((tx) => {
      for (const aggregateVersion of versions)
        tx.publish(thingHappened.create({ aggregateId: 'a', aggregateVersion, data: { text: `${place++}` } }))
    })
  return events
}

function holdingConsumer() {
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
  'lets only the next event of %j through',
  async (versions) => {
    const events = await history(versions)
    const { deliver, handled } = holdingConsumer()

    // At each point of the history, every later event arrives before the one that is due.
    for (const place of events.keys()) await deliver(...events.slice(place).toReversed())

    expect(handled).toEqual([...events.keys()])
  },
)

it('handles the events of a writer that sets no versionIndex', async () => {
  const events = await history(HISTORIES[2] ?? [])
  const { deliver, handled } = holdingConsumer()

  await deliver(
    ...events.map((event) => ({ ...event, metadata: { ...event.metadata, versionIndex: undefined } })),
  )

  expect(handled).toEqual([...events.keys()])
})
