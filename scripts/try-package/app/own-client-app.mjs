// Runs the bundled writer and consumer in the local cloud, which uses the app's SDK too.
import assert from 'node:assert/strict'
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import { orderPlaced } from './events.mjs'

const app = new App({ outdir: 'cdk.out', context: { 'aws:cdk:enable-path-metadata': true } })
const stack = new Stack(app, 'Trial')
const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'trial', monitoring: {} })
const code = Code.fromAsset('handlers')
const [writer, handler] = ['writer', 'consumer'].map(
  (name) =>
    new LambdaFunction(stack, name, {
      runtime: Runtime.NODEJS_26_X,
      handler: `own-client-${name}.handler`,
      code,
    }),
)
outbox.grantReadWrite(writer)
const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
const consumer = outbox.addConsumer(shipping, { handler })
consumer.inboxTable.grant(handler, 'dynamodb:GetItem', 'dynamodb:UpdateItem')

const cloud = await LocalCloud.start({ assembly: app.synth().directory, log: console.log })
const dynamodb = new DynamoDBClient(cloud.clientConfig)
try {
  assert.equal((await cloud.invoke('Trial/writer', 'o-1')).kind, 'success')
  await cloud.clock.advance('30s')

  const calls = cloud.calls().filter(({ caller }) => caller.name === cloud.logicalId('Trial/consumer'))
  assert.ok(
    calls.some(({ operation, errorCode }) => /^ChangeMessageVisibility/.test(operation) && !errorCode),
  )
  const TableName = cloud.resources('AWS::DynamoDB::GlobalTable').find(({ ref }) => ref.includes('Inbox')).ref
  const { Item } = await dynamodb.send(new GetItemCommand({ TableName, Key: { pk: { S: 'SHIPMENT#o-1' } } }))
  assert.deepEqual(Item?.total, { N: '1' })
} finally {
  dynamodb.destroy()
  await cloud.stop()
}
