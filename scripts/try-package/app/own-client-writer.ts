// A writer that passes in the app's own document client.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Outbox } from 'serverless-outbox'
import { placeOrder } from './service.js'

const outbox = Outbox.fromEnvironment({ client: DynamoDBDocumentClient.from(new DynamoDBClient({})) })

const Key = { pk: 'COUNTER', sk: 'COUNTER' }

const count = (): Promise<void> =>
  outbox.transact(
    async (tx) => {
      const counter = await tx.get<{ n: number }>({ Key })
      tx.put({ Item: { ...Key, n: (counter?.n ?? 0) + 1 } })
    },
    { attempts: 3 },
  )

export async function handler(orderId: string): Promise<void> {
  await placeOrder(outbox, orderId)
  await Promise.all([count(), count(), count()])
  const counter = await outbox.transact((tx) => tx.get<{ n: number }>({ Key }))
  if (counter?.n !== 3) throw new Error(`Three concurrent transactions counted to ${counter?.n}`)
}
