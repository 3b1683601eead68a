import { randomUUID } from 'node:crypto'
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { Outbox } from 'serverless-outbox'
import { reportFiled, uploadExpired } from './events.js'

const outbox = Outbox.fromEnvironment()
const s3 = new S3Client()
const bucket = process.env['PAYLOAD_BUCKET'] ?? ''

export async function handler({ id, text }: { id: string; text: string }): Promise<void> {
  const key = randomUUID()
  const marker = { pk: `UPLOAD#${key}`, sk: 'UPLOAD' }

  // 1. Schedule the cleanup before there is anything to clean up.
  await outbox.transact((tx) => {
    const availableAt = new Date(Date.now() + 60 * 60_000)
    tx.put({ Item: marker })
    tx.publish(uploadExpired.create({ aggregateId: key, availableAt, data: {} }))
  })

  // 2. Upload under a key that no other attempt uses.
  await s3.send(new PutObjectCommand({ Bucket: bucket, Key: key, Body: text }))

  // 3. Swap the marker for the reference. A repeated request leaves its marker, so its upload is cleaned up.
  await outbox.transact(
    (tx) => {
      tx.delete({
        Key: marker,
        ConditionExpression: 'attribute_exists(pk) AND attribute_not_exists(abandoned)',
      })
      tx.put({
        Item: { pk: `REPORT#${id}`, sk: 'REPORT', key },
        ConditionExpression: 'attribute_not_exists(pk)',
      })
      tx.publish(reportFiled.create({ aggregateId: id, aggregateVersion: 1, data: { bucket, key } }))
    },
    { idempotency: { key: ['report', id], input: text } },
  )
}
