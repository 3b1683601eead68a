import { QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../../lib/aws/paginate.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'
import { getItems } from './get-items.js'

type Item = Record<string, unknown>

/**
 * Reads all items of a partition consistently, in descending order. In a table without a sort key, their keys are
 * `<partition>#<sort>`. That takes a scan of the table's keys, and the items are then in no order.
 *
 * @param from saves reading the items with a lower sort key, if the table has one
 * @throws the SDK's error
 */
export async function readPartition(
  { documents }: Pick<AwsClients, 'documents'>,
  table: Pick<OutboxResources, 'tableName' | 'keys'>,
  partition: string,
  from?: string,
): Promise<Item[]> {
  const { partitionKey, sortKey } = table.keys
  const hasSortKey = sortKey !== undefined
  const request = {
    TableName: table.tableName,
    ConsistentRead: true,
  }
  const pages = paginate('LastEvaluatedKey', (ExclusiveStartKey?: Item) =>
    hasSortKey
      ? documents.send(
          new QueryCommand({
            ...request,
            KeyConditionExpression: `#key = :key${from === undefined ? '' : ' AND #sort >= :from'}`,
            ExpressionAttributeNames: {
              '#key': partitionKey,
              ...(from !== undefined && { '#sort': String(sortKey) }),
            },
            ExpressionAttributeValues: { ':key': partition, ...(from !== undefined && { ':from': from }) },
            ScanIndexForward: false,
            ExclusiveStartKey,
          }),
        )
      : documents.send(
          new ScanCommand({
            ...request,
            ExpressionAttributeNames: { '#key': partitionKey },
            Select: 'SPECIFIC_ATTRIBUTES',
            ProjectionExpression: '#key',
            FilterExpression: 'begins_with(#key, :prefix)',
            ExpressionAttributeValues: { ':prefix': `${partition}#` },
            ExclusiveStartKey,
          }),
        ),
  )
  const found: Item[] = []
  for await (const { Items = [] } of pages) found.push(...Items)
  return hasSortKey
    ? found
    : (await getItems({ documents }, table, found)).filter((item) => item !== undefined)
}
