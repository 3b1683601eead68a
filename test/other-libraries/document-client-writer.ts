import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import type { Writer, WriterTools } from './writer.js'
import { cancellationReasons } from './writer.js'

/** Orders written by the SDK's DocumentClient. */
export function documentClientWriter({ documents, tableName: TableName, outbox }: WriterTools): Writer {
  return {
    request: async (placed, events, token) => {
      const Item = { pk: `ORDER#${placed.orderId}`, sk: 'ORDER', ...placed }
      // docs: document-client
      const batch = outbox.batch().add(...events)
      const command = new TransactWriteCommand({
        TransactItems: [
          { Put: { TableName, Item, ConditionExpression: 'attribute_not_exists(pk)' } },
          ...(await batch.items()),
        ],
        ClientRequestToken: token,
      })
      const send = () => documents.send(command)
      // end
      return send
    },
    reasons: cancellationReasons,
  }
}
