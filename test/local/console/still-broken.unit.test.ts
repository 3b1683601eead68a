import { BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import type { OutboxResources } from '../../../lib/cli/aws/find-outbox.js'
import { stillBroken } from '../../../local/console/actions/redrive.js'
import { found } from '../../support/delivery/rows.js'

const outbox = { tableName: 't', keys: { partitionKey: 'pk', sortKey: 'sk' } } as unknown as OutboxResources
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
const table = mockClient(documents)

const mended = { aggregateType: 'Order', aggregateId: '1', eventId: 'mended' }
const spoilt = { aggregateType: 'Order', aggregateId: '2', eventId: 'spoilt' }
const row = ({ aggregateId, eventId }: typeof mended, obDetail: string) => ({
  pk: `OUTBOX#Order#${aggregateId}`,
  sk: eventId,
  obSource: 'shop',
  obType: 'OrderPlaced',
  obTime: '2026-01-01T00:00:00Z',
  obShard: 'R#us-east-1#01',
  obDue: '2026-01-01T00:00:00.000Z#1',
  obDetail,
})

it('tells the events that die again, whoever broke them', async () => {
  table.on(BatchGetItemCommand).resolves(found('t', [row(mended, '{}'), row(spoilt, '{"data":{}')]))
  expect(await stillBroken({ documents }, outbox, [mended, spoilt])).toEqual([spoilt])
})

it('knows of none when the table does not answer: the redrive is done all the same', async () => {
  table.on(BatchGetItemCommand).rejects(new Error('throttled'))
  expect(await stillBroken({ documents }, outbox, [spoilt])).toEqual([])
})
