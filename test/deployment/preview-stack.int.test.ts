import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { App, Mixins, RemovalPolicies, Stack } from 'aws-cdk-lib'
import { mixins } from 'aws-cdk-lib/aws-s3'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { orderPaid } from '../support/events.js'

it('a preview stack can be destroyed while its buckets have objects, and leaves nothing', async () => {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Preview')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { archive: true, monitoring: false })
  outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }), {
    handler: handlerFunction(stack),
  })
  RemovalPolicies.of(stack).destroy()
  Mixins.of(stack).apply(new mixins.BucketAutoDeleteObjects())
  const cloud = await LocalCloud.start({ assembly: app.synth().directory })
  onTestFinished(() => cloud.stop())
  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  onTestFinished(() => s3.destroy())
  for (const path of ['Preview/Outbox/Archive', 'Preview/Outbox/Mail/DeadLetterBucket'])
    await s3.send(new PutObjectCommand({ Bucket: cloud.physicalId(path), Key: 'a/b & c', Body: 'event' }))

  const changes = await cloud.destroy('Preview')
  expect(changes.filter(({ action }) => action === 'retained')).toEqual([])
  expect(cloud.resources('AWS::S3::Bucket')).toEqual([])
})
