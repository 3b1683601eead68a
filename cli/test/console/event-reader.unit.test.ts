import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { SelectedRow } from '../../commands/shared/rows/row-summary.js'
import { EventReader } from '../../console/event-reader.js'
import type { ConsoleWatch } from '../../console/watch/console-watch.js'
import { Journeys } from '../../console/watch/journeys.js'
import { OpenRows } from '../../console/watch/watched-rows.js'

const key = { partition: 'OUTBOX#Order#1', sort: 'event' }
const identity = { aggregateType: 'Order', aggregateId: '1', eventId: 'event' }
const row: SelectedRow = { key, identity, status: 'PENDING', shard: 'P#us-east-1#01', attempts: 0 }

it.each([
  [false, 'the relay; otherwise the sweeper takes over 2026-01-01T01:15:00.000Z'],
  [true, 'too old for the relay; the sweeper takes it over 2026-01-01T01:15:00.000Z'],
])('says which worker handles a new row next (too old for the relay: %s)', async (isTooOld, next) => {
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
  const item = { obStatus: 'PENDING', obShard: row.shard, obDue: '2026-01-01T00:00:00.000Z#1' }
  mockClient(documents).on(GetCommand).resolves({ Item: item })
  const open = new OpenRows()
  open.set(row, true)
  const outbox = {
    name: 'Outbox',
    tableName: 't',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
    environment: { OUTBOX_GRACE_SECONDS: '4500' },
  }
  const watch = { journeys: new Journeys(), outboxes: [{ outbox, open, tooOld: () => () => isTooOld }] }
  const reader = new EventReader({
    clients: { documents, region: async () => 'us-east-1' } as unknown as AwsClients,
    watch: watch as unknown as ConsoleWatch,
    peekQueues: async () => [],
    isRepairable: () => false,
  })
  const { row: members = [] } = (await reader.open('event')) ?? {}
  expect(new Map(members).get('next')).toBe(next)
})
