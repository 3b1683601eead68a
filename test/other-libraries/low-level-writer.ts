import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { Writer, WriterTools } from './writer.js'
import { cancellationReasons } from './writer.js'

/** Orders written by the low-level client, which takes attribute values. */
export function lowLevelWriter({ client, tableName: TableName, outbox }: WriterTools): Writer {
  return {
    request: async (placed, events, token) => {
      const Item = marshall({ pk: `LOW#${placed.orderId}`, sk: 'ORDER', ...placed })
      // docs: low-level
      const batch = outbox.batch().add(...events)
      const command = new TransactWriteItemsCommand({
        TransactItems: [
          { Put: { TableName, Item, ConditionExpression: 'attribute_not_exists(pk)' } },
          ...(await batch.items()).map(({ Put }) => ({ Put: { ...Put, Item: marshall(Put.Item) } })),
        ],
        ClientRequestToken: token,
      })
      const send = () => client.send(command)
      // end
      return send
    },
    reasons: cancellationReasons,
  }
}
