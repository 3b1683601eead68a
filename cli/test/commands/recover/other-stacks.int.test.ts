// Two environments share an account, and their stacks' names share the first 20 characters. Policies are enforced.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { S3 } from '@aws-sdk/client-s3'
import { SQS } from '@aws-sdk/client-sqs'
import { App, Stack } from 'aws-cdk-lib'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { KEPT_PREFIX } from '../../../../lib/store/layout.js'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { thingHappened } from '../../../../test/support/events.js'
import { isDenied } from '../../../commands/errors.js'
import { addFunction } from '../set-up.js'

const [STAGING, PRODUCTION] = ['OrderFulfilmentService-Staging', 'OrderFulfilmentService-Prod']

const outdir = await mkdtemp(join(tmpdir(), 'outbox-other-stacks-'))
const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
for (const name of [STAGING, PRODUCTION]) {
  const stack = new Stack(app, name)
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    verify: false,
    source: 'shop',
    monitoring: false,
  })
  const mail = defineConsumer('Mail', { events: [thingHappened], effects: 'outside' })
  const consumer = outbox.addConsumer(mail, { handler: addFunction(stack, 'Handler') })
  outbox.grantOnCall(addFunction(stack, 'OnCall').role as IRole)
  const recoverer = addFunction(stack, 'Recoverer')
  outbox.grantDrop(recoverer)
  for (const owner of [outbox, consumer]) {
    owner.grantOperate(recoverer)
    owner.grantRecover(recoverer, { from: ['OrderFulfilmentService'] })
  }
}
const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
afterAll(async () => {
  await cloud.stop()
  await rm(outdir, { recursive: true })
})

describe.each(['OnCall', 'Recoverer'])("staging's role %s", async (role) => {
  const config = await cloud.clientConfigAs(`${STAGING}/${role}`)
  const [sqs, dynamodb] = [new SQS(config), new DynamoDB(config)]
  const s3 = new S3({ ...config, forcePathStyle: true })
  afterAll(() => {
    for (const client of [sqs, dynamodb, s3]) client.destroy()
  })
  const Key = { pk: { S: 'OUTBOX#Thing#1' }, sk: { S: '1' } }
  const receive = (QueueUrl: string) => sqs.receiveMessage({ QueueUrl })
  const scan = (attribute: string) => (TableName: string) =>
    dynamodb.scan({ TableName, Select: 'SPECIFIC_ATTRIBUTES', ProjectionExpression: `pk, ${attribute}` })

  it.each<[string, string, (id: string) => Promise<unknown>]>([
    ['receive from', 'Mail/DeadLetterQueue', receive],
    ['receive from', 'Mail/UndeliveredQueue', receive],
    ['receive from', 'Mail/Queue', receive],
    ['receive from', 'DeadLetterQueue', receive],
    ['receive from', 'RedriveQueue', receive],
    ['receive from', 'RelayFailureQueue', receive],
    ['delete from', 'Mail/DeadLetterBucket', (Bucket) => s3.deleteObject({ Bucket, Key: `${KEPT_PREFIX}1` })],
    ['read rows of', 'Table', (name) => dynamodb.batchGetItem({ RequestItems: { [name]: { Keys: [Key] } } })],
    [
      'delete rows of',
      'Table',
      (TableName) => dynamodb.transactWriteItems({ TransactItems: [{ Delete: { TableName, Key } }] }),
    ],
    ['list the keys of', 'Table', scan('sk')],
    ['list the records of', 'Mail/Inbox', scan('obHandledAt')],
  ])("can %s its own %s, and not production's", async (_, path, call) => {
    await call(cloud.physicalId(`${STAGING}/Outbox/${path}`))
    await expect(call(cloud.physicalId(`${PRODUCTION}/Outbox/${path}`))).rejects.toSatisfy(isDenied)
  })
})

it("an on-call role can read an inbox that has moved out of the outbox's table", async () => {
  const dynamodb = new DynamoDB(await cloud.clientConfigAs(`${STAGING}/OnCall`))
  onTestFinished(() => dynamodb.destroy())
  const { Count } = await dynamodb.scan({
    TableName: cloud.physicalId(`${STAGING}/Outbox/Table`),
    Select: 'SPECIFIC_ATTRIBUTES',
    ProjectionExpression: 'pk, obExpiresAt, obHandledAt',
  })
  expect(Count).toBe(0)
})
