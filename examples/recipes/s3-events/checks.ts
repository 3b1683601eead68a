import assert from 'node:assert/strict'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { SQS } from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'
import { type EventBridgeEvent, recordConsumer } from 'serverless-outbox/testing'
import { thumbnails } from './thumbnails.js'

const upload: EventBridgeEvent = {
  version: '0',
  id: '5c1f0e7a-93b2-4d68-a0c4-7e21b8f6d359',
  'detail-type': 'Object Created',
  source: 'aws.s3',
  account: '111122223333',
  time: '2026-12-01T10:00:00Z',
  region: 'eu-west-1',
  resources: ['arn:aws:s3:::photos'],
  detail: { version: '0', bucket: { name: 'photos' }, object: { key: 'uploads/cat.jpg', size: 48213 } },
}

export async function checkHandlers(handlers: { 'Object Created'(): Promise<void> }): Promise<void> {
  await recordConsumer(thumbnails, handlers).deliver(upload)
}

export async function checkRule(cloud: LocalCloud): Promise<void> {
  const detail = { ...upload.detail, bucket: { name: cloud.physicalId('Media/Photos') } }
  const body = JSON.stringify({ ...upload, detail })

  const events = new EventBridge(cloud.clientConfig)
  const { EventPattern } = await events.describeRule({ Name: cloud.physicalId('Media/Thumbnails/Rule') })
  assert.ok((await events.testEventPattern({ EventPattern, Event: body })).Result)

  const QueueUrl = cloud.physicalId('Media/Thumbnails/Queue')
  await new SQS(cloud.clientConfig).sendMessage({ QueueUrl, MessageBody: body })
  await cloud.clock.advance('5s')
}
