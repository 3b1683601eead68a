import { BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import type { AwsClients } from '../../../lib/cli/aws/clients.js'
import type { OutboxResources } from '../../../lib/cli/aws/find-outbox.js'
import { Journeys } from '../../../local/console/watch/journeys.js'
import { OpenRows, WatchedRows } from '../../../local/console/watch/watched-rows.js'
import { found } from '../../support/delivery/rows.js'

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

/** How much the event's changes grew by somebody's writing the row. */
async function written(row: object | undefined, isPut = false): Promise<number> {
  const before = journeys.find('event')?.changes ?? 0
  const items = row === undefined ? [] : [{ pk: key.partition, sk: key.sort, obStatus: 'PENDING', ...row }]
  table.on(BatchGetItemCommand).resolves(found('t', items))
  rows.touch([{ key, isPut }])
  await rows.refresh()
  return (journeys.find('event')?.changes ?? 0) - before
}

it('tells of each change of a row, so that the page reads an opened event again', async () => {
  expect(await written({ obShard: 'P#us-east-1#01' }, true)).toBeGreaterThan(0)
  expect(await written({ obShard: 'P#us-east-1#01', obDetail: 'edited by hand' })).toBeGreaterThan(0)
  expect(await written(undefined)).toBeGreaterThan(0)
  expect(journeys.find('event')?.steps.at(-1)?.text).toBe('Its row is gone from the table')
})

it('takes the time at which it heard of what has no time that can be read', async () => {
  await written({ obStatus: 'DEAD', obDiedAt: 'never', obPublishedAt: 'sometime' })
  expect(journeys.find('event')?.steps.slice(-2)).toMatchObject([{ at: 0 }, { at: 0 }])
})

it('keeps little of what a person left in a row: all of it goes to the page with each state', async () => {
  const long = 'x'.repeat(390_000)
  await written({ obType: long, obError: long, obAttempts: 1 })
  expect(JSON.stringify(journeys.find('event')).length).toBeLessThan(2_000)
})
