import { TransactWriteCommand, type TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { Entity, Service } from 'electrodb'
import type { Writer, WriterTools } from './writer.js'
import { cancellationReasons } from './writer.js'

export function electroDbShop({ documents, tableName: table }: Pick<WriterTools, 'documents' | 'tableName'>) {
  const order = new Entity(
    {
      model: { entity: 'order', service: 'shop', version: '1' },
      attributes: {
        orderId: { type: 'string', required: true },
        total: { type: 'number', required: true },
        status: { type: 'string', default: 'open' },
      },
      indexes: {
        byId: { pk: { field: 'pk', composite: ['orderId'] }, sk: { field: 'sk', composite: [] } },
        byStatus: { index: 'gsi1', pk: { field: 'gsi1pk', composite: ['status'] } },
      },
    },
    { table, client: documents },
  )
  return new Service({ order }, { table, client: documents })
}

/** Orders written by ElectroDB. */
export function electroDbWriter({ documents, tableName, outbox }: WriterTools): Writer {
  const shop = electroDbShop({ documents, tableName })

  return {
    request: async (placed, events, token) => {
      // docs: electrodb
      const change = shop.transaction.write(({ order }) => [order.create(placed).commit()])
      // ElectroDB types its parameters more loosely than the SDK does.
      const { TransactItems = [] } = change.params() as TransactWriteCommandInput
      const batch = outbox.batch().add(...events)
      const command = new TransactWriteCommand({
        TransactItems: [...TransactItems, ...(await batch.items())],
        ClientRequestToken: token,
      })
      const send = () => documents.send(command)
      // end
      return send
    },
    reasons: cancellationReasons,
  }
}
