// The scheduled check on a v2 bus, without an archive, on a table without a sort key.

import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { PurgeQueueCommand, ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import { keptKey, keptLetter, keptText } from '../../../lib/dead-letter/kept-letter.js'
import { type Deployed, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const SHIPPING: Deployed = { name: 'Shipping', types: ['Placed'] }
const AUDIT: Deployed = { name: 'Audit', types: ['Sent'], isNested: true }
const { cloud, assembly, publish, must, purge } = await setUp(
  { customEventBus: true, keys: { partitionKey: 'id' }, isEncrypted: true, verify: true },
  [SHIPPING],
)

/** The keeper would do this only after a week. */
async function moveLetterToBucket(): Promise<void> {
  const sqs = new SQSClient(cloud.clientConfig)
  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  const QueueUrl = cloud.physicalId('Shop/Outbox/Shipping/DeadLetterQueue')
  const Bucket = cloud.physicalId('Shop/Outbox/Shipping/DeadLetterBucket')
  const { Messages = [] } = await sqs.send(
    new ReceiveMessageCommand({
      QueueUrl,
      MessageAttributeNames: ['All'],
      MessageSystemAttributeNames: ['All'],
    }),
  )
  const kept = keptLetter(Messages[0] ?? {})
  await s3.send(new PutObjectCommand({ Bucket, Key: keptKey(kept), Body: keptText(kept) }))
  await sqs.send(new PurgeQueueCommand({ QueueUrl }))
  for (const client of [sqs, s3]) client.destroy()
}

it('accounts for a dropped event, and for a dead letter in the bucket', async () => {
  await publish(order('Placed', 'dropped', 1, { isBad: true }))
  await must('drop', '--consumer', 'Shipping', '--all')
  await publish(order('Placed', 'kept', 1, { isBad: true }))
  await moveLetterToBucket()
  expect(await runVerifier(cloud)).toEqual({ events: 2, missing: 0, completed: true, unchecked: [] })
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('1 dead, 1 dropped')
  expect(cloud.calls({ caller: cloud.logicalId(VERIFIER), operation: 'ListObjectsV2' })).not.toEqual([])
})

it('covers a consumer that is added later, in a nested stack', async () => {
  await cloud.deploy(assembly([SHIPPING, AUDIT]))
  await cloud.clock.advance('10m')
  await publish(order('Sent', 'a', 1))
  await must('pause', '--consumer', 'Audit')
  await publish(order('Sent', 'lost', 1))
  await purge('Team/AuditStack/Audit')
  await must('resume', '--consumer', 'Audit')
  // The dead letter's event is still open.
  expect(await runVerifier(cloud)).toEqual({ events: 3, missing: 1, completed: true, unchecked: [] })
})
