import type { Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { IBucket } from 'aws-cdk-lib/aws-s3'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { thumbnails } from './thumbnails.js'

export interface ThumbnailResources {
  readonly bucket: IBucket
  readonly handler: IFunction
  readonly topic: ITopic
}

export function addThumbnails(stack: Stack, { bucket, handler, topic }: ThumbnailResources): void {
  const consumer = new OutboxConsumer(stack, 'Thumbnails', thumbnails, {
    eventBus: EventBus.fromEventBusName(stack, 'Bus', 'default'),
    handler,
    monitoring: { topic },
  })
  bucket.enableEventBridgeNotification()
  bucket.grantRead(handler, 'uploads/*')
  bucket.grantPut(handler, 'thumbnails/*')
  consumer.rule.addEventPattern({
    detail: { bucket: { name: [bucket.bucketName] }, object: { key: [{ prefix: 'uploads/' }] } },
  })
}
