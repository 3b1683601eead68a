import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import type { LocalCloud } from 'serverless-outbox/local'
import { vi } from 'vitest'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { runCli } from '../support/cli/run-cli.js'
import type { Region } from './orders-app.js'

/** One Region: a local cloud with the table and this Region's stack. */
export interface RegionSetup {
  readonly region: Region
  readonly cloud: LocalCloud
  readonly stack: string
  readonly documents: DynamoDBDocumentClient
  readonly tableName: string
  /** A writer in this Region, on the cloud's clock. */
  readonly outbox: Outbox
  /** Returns how often this Region's bus accepted the event. */
  readonly published: (event: OutboxEvent) => number
  readonly stop: () => Promise<void>
}

export async function setUpRegion(assembly: string, region: Region): Promise<RegionSetup> {
  const stack = `Orders-${region}`
  const cloud = await startEnforcedCloud({
    assembly,
    stacks: [stack],
    region,
    streams: { shards: 2, recordsPerShard: 0 },
  })
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const tableName = cloud.physicalId('OrdersTable/Table')
  return {
    region,
    cloud,
    stack,
    documents,
    tableName,
    outbox: new Outbox({ tableName, source: 'orders', client: documents, clock: cloud.clock }),
    published: ({ eventId }) =>
      cloud.events().filter(({ detailText }) => detailText.includes(eventId)).length,
    stop: async () => {
      await cloud.stop()
      documents.destroy()
    },
  }
}

export async function runOutbox({ cloud, stack, region }: RegionSetup, ...args: string[]): Promise<string> {
  const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
  vi.stubEnv('AWS_ACCESS_KEY_ID', accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', secretAccessKey)
  const flags = ['--stack', stack, '--endpoint-url', cloud.endpoint, '--region', region]
  const { code, out, error } = await runCli([...args, ...flags])
  return code === 0 ? out : `exit ${code}: ${out}${error}`
}
