import { BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { found } from '../../../../test/support/delivery/rows.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { OpenRows, WatchedRows } from '../../../console/watch/watched-rows.js'

const key = { partition: 'OUTBOX#Order#1', sort: 'event' }
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
const table = mockClient(documents)
const journeys = new Journeys()
const rows = new WatchedRows({
  clients: { documents } as unknown as AwsClients,
  outbox: { tableName: 't', keys: { partitionKey: 'pk', sortKey: 'sk' } } as unknown as OutboxResources,
  open: new OpenRows(),
  journeys,
  now: () => 0,
})

/** Simulates a write to the row, and returns how many changes it added to the event. */
async function written(row: object | undefined, isPut = false): Promise<number> {
  const before = journeys.find('event')?.changes ?? 0
  const items = row === undefined ? [] : [{ pk: key.partition, sk: key.sort, obStatus: 'PENDING', ...row }]
  table.on(BatchGetItemCommand).resolves(found('t', items))
  rows.touch([{ key, isPut }])
  await rows.refresh()
  return (journeys.find('event')?.changes ?? 0) - before
}

it('counts each write to a row as a change, so that the page reloads an open event', async () => {
  expect(await written({ obShard: 'P#us-east-1#01' }, true)).toBeGreaterThan(0)
  expect(await written({ obShard: 'P#us-east-1#01', obDetail: 'edited by hand' })).toBeGreaterThan(0)
  expect(await written(undefined)).toBeGreaterThan(0)
  expect(journeys.find('event')?.steps.at(-1)?.text).toBe('Its row is gone from the table')
})

it('uses the current time for a step whose stored time is invalid', async () => {
  await written({ obStatus: 'DEAD', obDiedAt: 'never', obPublishedAt: 'sometime' })
  expect(journeys.find('event')?.steps.slice(-2)).toMatchObject([{ at: 0 }, { at: 0 }])
})

it('truncates huge attributes, because the page receives them with every update', async () => {
  const long = 'x'.repeat(390_000)
  await written({ obType: long, obError: long, obAttempts: 1 })
  expect(JSON.stringify(journeys.find('event')).length).toBeLessThan(2_000)
})
