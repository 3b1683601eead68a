import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../../lib/aws/paginate.js'
import type { InboxTable } from '../../../../lib/consumer/inbox/inbox-store.js'
import { INBOX_PREFIX, ORDER_PREFIX, RECOVERED_INBOX_ATTRIBUTES } from '../../../../lib/store/layout.js'
import type { IndexCursor } from '../../../../lib/store/owner-index.js'
import type { AwsClients } from '../aws/clients.js'
import { projection } from '../aws/get-items.js'

/**
 * Reads one consumer's items, a page at a time. The projection leaves out the user's own attributes, and the payloads of
 * held events.
 *
 * @throws the SDK's error
 */
export async function* scanInbox(
  { documents }: Pick<AwsClients, 'documents'>,
  { tableName, keys, ttlAttribute }: Omit<InboxTable, 'ttlSeconds'>,
  name: string,
): AsyncGenerator<Record<string, unknown>[]> {
  const attributes = [keys.partitionKey, ttlAttribute, ...RECOVERED_INBOX_ATTRIBUTES]
  const { ProjectionExpression, ExpressionAttributeNames } = projection(attributes)
  const pages = paginate('LastEvaluatedKey', (after?: IndexCursor) =>
    documents.send(
      new ScanCommand({
        TableName: tableName,
        Select: 'SPECIFIC_ATTRIBUTES',
        ProjectionExpression,
        FilterExpression: 'begins_with(#key, :records) OR begins_with(#key, :positions)',
        ExpressionAttributeNames: { ...ExpressionAttributeNames, '#key': keys.partitionKey },
        ExpressionAttributeValues: {
          ':records': `${INBOX_PREFIX}${name}#`,
          ':positions': `${ORDER_PREFIX}${name}#`,
        },
        ConsistentRead: true,
        ExclusiveStartKey: after,
      }),
    ),
  )
  for await (const { Items = [] } of pages) yield Items
}
