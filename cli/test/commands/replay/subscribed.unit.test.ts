import { expect, it } from 'vitest'
import { DEFAULT_KEYS } from '../../../../lib/environment.js'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { type Recipient, SubscribedSource } from '../../../commands/replay/subscribed.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { createDeployment, type Deployment } from '../../../commands/shared/deployment/deployment.js'
import type { ReplayedEvent } from '../../../replay/replayed-event.js'
import type { SourceItem } from '../../../replay/source.js'

const time = new Date(START).toISOString()
const event: ReplayedEvent = {
  eventId: 'e',
  eventType: 'Placed',
  source: 'shop',
  aggregateType: 'Order',
  aggregateId: '1',
  detail: '{}',
  occurredAt: time,
}

it.each([
  ['is heeded', { nameInStackEvents: 'Mail', queryTime: 0 }, 'dropped'],
  [
    "is heeded if the stack's events lack the consumer's name",
    { nameInStackEvents: undefined, queryTime: 0 },
    'dropped',
  ],
  ['does not repeat a slow read at once', { nameInStackEvents: 'Mail', queryTime: 1_000 }, undefined],
])('a drop during a replay %s', async (_, { nameInStackEvents, queryTime }, leftOut) => {
  const clock = new FakeClock()
  const dropRecords: object[] = []
  async function* read(): AsyncGenerator<SourceItem, void, undefined> {
    // This item makes the replay read the drop records, before the event is dropped.
    yield { kind: 'passed', position: '1' }
    dropRecords.push({ outboxDrop: { consumer: 'Mail', eventId: event.eventId, droppedAt: time } })
    await clock.sleep(2_000)
    yield { kind: 'event', event, position: '2' }
  }
  const source = new SubscribedSource({
    ...mailRecipient(nameInStackEvents),
    source: { read },
    deployment: fakeDeployment(() => clock.sleep(queryTime).then(() => dropRecords)),
    filters: {},
    clock,
  })
  const items: SourceItem[] = []
  for await (const item of source.read()) items.push(item)
  expect(items.at(-1)).toEqual({ kind: 'event', event, position: '2', leftOut })
})

/** The consumer `Mail` has always subscribed to the event. It has no inbox, so only a drop can leave the event out. */
function mailRecipient(nameInStackEvents: string | undefined): Recipient {
  const patterns = [{ 'detail-type': [event.eventType] }]
  return {
    subscription: {
      name: 'Mail',
      patterns,
      periods: [{ from: 0, name: nameInStackEvents, patterns, unprovenPatterns: [] }],
      stack: 'Shop',
      queueArn: '',
      undeliveredArns: [],
      sources: [],
      sameInboxSince: 0,
      functionDeployments: [],
    },
    consumer: {
      name: 'Mail',
      queueUrl: '',
      deadLetterQueueUrl: '',
      isFifo: false,
      mappingState: 'Enabled',
      bucket: 'kept',
      giveUpSeconds: 86_400,
    },
    earlierReplays: [],
    warnings: [],
  }
}

/** Its only client answers every DynamoDB call with the items that `query` returns. */
function fakeDeployment(query: () => Promise<readonly object[]>): Deployment {
  const clients = { documents: { send: async () => ({ Items: await query() }) } } as unknown as AwsClients
  return createDeployment(clients, {
    name: 'Shop',
    tableName: 'shop',
    keys: DEFAULT_KEYS,
    ttlAttribute: 'ttl',
    environment: {},
  })
}
