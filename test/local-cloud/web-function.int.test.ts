import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { Stack } from 'aws-cdk-lib'
import { WebFunction, WebFunctionAuthType, WebFunctionCode, WebFunctionRuntime } from 'aws-cdk-lib/aws-lambda'
import { StringParameter } from 'aws-cdk-lib/aws-ssm'
import { expect, it, onTestFinished } from 'vitest'
import { TransactionalOutbox } from '../../lib/cdk/index.js'
import { Outbox } from '../../lib/index.js'
import { setUpExample } from '../examples/set-up.js'
import { thingHappened } from '../support/events.js'

it("`environmentOf` returns a web function's variables, its stand-ins and the keys of its role", async () => {
  const code = await mkdtemp(join(tmpdir(), 'outbox-web-function-'))
  onTestFinished(() => rm(code, { recursive: true }))
  await writeFile(join(code, 'index.js'), '')
  const { cloud } = await setUpExample((app) => {
    const stack = new Stack(app, 'Shop')
    const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop' })
    const CURRENCY = StringParameter.valueForStringParameter(stack, '/shop/currency')
    const api = new WebFunction(stack, 'Api', {
      code: WebFunctionCode.fromAssetToManagedBucket(code),
      runtime: WebFunctionRuntime.NODEJS_26_X,
      defaultEndpointAuth: WebFunctionAuthType.IAM_AUTH,
      environment: { ...outbox.writerEnvironment, CURRENCY },
    })
    outbox.grantWrite(api)
  })

  const variables = cloud.environmentOf('Shop/Api')
  expect(cloud.standIns()).toContainEqual({
    name: 'ssm:/shop/currency',
    value: variables['CURRENCY'],
    isSet: false,
  })

  const { AWS_ACCESS_KEY_ID: accessKeyId = '', AWS_SECRET_ACCESS_KEY: secretAccessKey = '' } = variables
  const dynamodb = new DynamoDBClient({
    ...cloud.clientConfig,
    credentials: { accessKeyId, secretAccessKey },
  })
  onTestFinished(() => dynamodb.destroy())
  const client = DynamoDBDocumentClient.from(dynamodb)
  const TableName = variables['OUTBOX_TABLE_NAME'] ?? ''
  const outbox = new Outbox({ tableName: TableName, source: 'shop', client })
  await outbox.transact((tx) =>
    tx.publish(thingHappened.create({ aggregateId: 'a', data: { text: 'hello' } })),
  )
  await expect(client.send(new ScanCommand({ TableName }))).rejects.toThrow('not authorized')
})
