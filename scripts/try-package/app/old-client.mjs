// A service that has an older SDK than the package, and passes in its own client.
import { createRequire } from 'node:module'
import { Outbox } from 'serverless-outbox'
import { orderPlaced } from './events.mjs'

const [, , sdkFolder, kind] = process.argv
const oldSdk = createRequire(`${sdkFolder}/`)
const { DynamoDBClient } = oldSdk('@aws-sdk/client-dynamodb')
const { DynamoDBDocumentClient } = oldSdk('@aws-sdk/lib-dynamodb')
const plain = new DynamoDBClient({ endpoint: process.env.AWS_ENDPOINT_URL })
const client = kind === 'plain' ? plain : DynamoDBDocumentClient.from(plain)

await new Outbox({ tableName: 'orders', source: 'trial', client }).transact((tx) => {
  tx.put({ Item: { pk: 'ORDER#o-1', sk: 'ORDER', total: 7 } })
  tx.publish(orderPlaced.create({ aggregateId: 'o-1', data: { total: 7 } }))
})
