import { BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { found } from '../../../../test/support/delivery/rows.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { stillBroken } from '../../../console/actions/redrive.js'

const outbox = { tableName: 't', keys: { partitionKey: 'pk', sortKey: 'sk' } } as unknown as OutboxResources
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
const table = mockClient(documents)

const repaired = { aggregateType: 'Order', aggregateId: '1', eventId: 'repaired' }
const damaged = { aggregateType: 'Order', aggregateId: '2', eventId: 'damaged' }
const row = ({ aggregateId, eventId }: typeof repaired, obDetail: string) => ({
  pk: `OUTBOX#Order#${aggregateId}`,
  sk: eventId,
  obSource: 'shop',
  obType: 'OrderPlaced',
  obTime: '2026-01-01T00:00:00Z',
  obShard: 'R#us-east-1#01',
  obDue: '2026-01-01T00:00:00.000Z#1',
  obDetail,
})

it('finds the redriven events that are still invalid', async () => {
  table.on(BatchGetItemCommand).resolves(found('t', [row(repaired, '{}'), row(damaged, '{"data":{}')]))
  expect(await stillBroken({ documents }, outbox, [repaired, damaged])).toEqual([damaged])
})

it('reports no invalid events if the table cannot be read, so that the redrive still succeeds', async () => {
  table.on(BatchGetItemCommand).rejects(new Error('throttled'))
  expect(await stillBroken({ documents }, outbox, [damaged])).toEqual([])
})
