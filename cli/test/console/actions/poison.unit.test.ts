import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { eventTime } from '../../../../lib/event/event-time.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { Poison } from '../../../console/actions/poison.js'

/** The local cloud's time after a skip. */
const NOW = Date.now() + 7 * 86_400_000

const outbox = {
  tableName: 't',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'ttl',
  environment: { OUTBOX_SOURCE: 'shop' },
}

it.each([
  [
    'the newest event',
    '{"metadata":{"eventId":"1","aggregateType":"Order","eventIndex":0,"eventCount":1},"data":{}}',
    'OrderPlaced',
  ],
  ['a sample, if the newest event is not JSON', 'edited by hand', 'Sample'],
  ['a sample, if the newest event has no metadata', '{"metadata":null}', 'Sample'],
])('writes a poison event as a broken copy of %s', async (_, obDetail, type) => {
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
  const table = mockClient(documents)
  table.on(GetCommand).resolves({ Item: { obSource: 'shop', obType: 'OrderPlaced', obDetail } })
  const clients = { documents, region: async () => 'us-east-1' } as unknown as AwsClients
  const model = { partition: 'OUTBOX#Order#1', sort: 'event' }
  expect(await new Poison(clients, () => NOW).send(outbox as OutboxResources, model)).toContain(
    `${type} was entered by hand`,
  )
  const { obDetail: entered, obSource } = table.commandCalls(PutCommand)[0]?.args[0].input.Item ?? {}
  expect(obSource).toBe('shop')
  expect(() => JSON.parse(entered)).toThrow(SyntaxError)
  expect(eventTime(JSON.parse(`${entered}}`).metadata.eventId)).toBe(NOW)
})
