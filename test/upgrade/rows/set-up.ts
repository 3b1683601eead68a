import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { S3Client } from '@aws-sdk/client-s3'
import { SQSClient } from '@aws-sdk/client-sqs'
import { App, CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import type { KeyNames } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { afterAll } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'

/** An outbox for the rows of one layout. */
export interface UpgradedOutbox {
  readonly name: string
  readonly tableName: string
  /** Construct path of the sweeper's function. */
  readonly sweeper: string
  readonly deadLetterQueueUrl: string
  readonly redriveQueueUrl: string
  /** Without it, published rows expire. */
  readonly bucket?: string
}

export interface OutboxesSetup {
  readonly cloud: LocalCloud
  readonly folder: string
  readonly client: DynamoDBClient
  readonly queues: SQSClient
  readonly s3: S3Client
  readonly outboxOf: (keys: KeyNames) => UpgradedOutbox
}

/** Starts one of today's outboxes for each table layout. The one without a sort key has an archive. */
export async function setUpOutboxes(): Promise<OutboxesSetup> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-upgrade-'))
  const app = new App({ outdir: folder, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  // The tests invoke the sweeper themselves.
  const sweeper = { interval: Duration.hours(1) }
  const sorted = new TransactionalOutbox(stack, 'Sorted', {
    source: 'recorded',
    sweeper,
    ttlAttribute: 'expiresAt',
  })
  const unsorted = new TransactionalOutbox(stack, 'Unsorted', {
    source: 'recorded',
    sweeper,
    keys: { partitionKey: 'Id' },
    ttlAttribute: 'ttl',
    archive: true,
  })
  new CfnOutput(stack, 'Bucket', { value: unsorted.archiveBucket?.bucketName ?? '' })
  app.synth()

  const cloud = await startEnforcedCloud({ assembly: folder })
  const client = new DynamoDBClient(cloud.clientConfig)
  const queues = new SQSClient(cloud.clientConfig)
  const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  afterAll(async () => {
    await cloud.stop()
    for (const one of [client, queues, s3]) one.destroy()
    await rm(folder, { recursive: true })
  })
  const outbox = (id: string, name: string): UpgradedOutbox => ({
    name,
    tableName: cloud.physicalId(`Shop/${id}/Table`),
    sweeper: `Shop/${id}/Sweeper`,
    deadLetterQueueUrl: cloud.physicalId(`Shop/${id}/DeadLetterQueue`),
    redriveQueueUrl: cloud.physicalId(`Shop/${id}/RedriveQueue`),
  })
  const withSortKey = outbox('Sorted', sorted.outboxName)
  const withArchive = {
    ...outbox('Unsorted', unsorted.outboxName),
    bucket: cloud.outputs['Shop']?.['Bucket'],
  }
  return {
    cloud,
    folder,
    client,
    queues,
    s3,
    outboxOf: ({ sortKey }) => (sortKey === undefined ? withArchive : withSortKey),
  }
}
