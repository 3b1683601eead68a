// A server with one route for each mistake that `outbox local --check-calls` names. It calls each route twice, and exits.
import { createServer } from 'node:http'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { Outbox } from 'serverless-outbox'

const db = DynamoDBDocument.from(new DynamoDBClient())
const outbox = Outbox.fromEnvironment()
const TableName = process.env.OUTBOX_TABLE_NAME
const Key = { pk: 'a', sk: '1' }
const post = (route) => fetch(`http://127.0.0.1:${server.address().port}/${route}`, { method: 'POST' })

const MISTAKES = {
  call: () => post('provider'),
  unguarded: async (tx) => {
    await db.get({ TableName, Key })
    tx.put({ Item: Key })
  },
  readBack: async (tx) => {
    tx.delete({ Key })
    await db.get({ TableName, Key })
  },
  early: (tx, response) => {
    tx.put({ Item: Key })
    response.end()
  },
}

const server = createServer(async (request, response) => {
  await outbox.transact((tx) => MISTAKES[request.url.slice(1)]?.(tx, response))
  if (!response.writableEnded) response.end()
}).listen(0, '127.0.0.1', async () => {
  for (const route of [...Object.keys(MISTAKES), ...Object.keys(MISTAKES)]) await post(route)
  console.log('served')
  server.close()
})
