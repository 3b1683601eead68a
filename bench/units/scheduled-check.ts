// Counts what the hourly check adds: its runs, its reads of each event, and the sweeper's reads of a large index.

import { BatchWriteItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { MAX_SCANNED } from '../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, REPLAY_PREFIX } from '../../lib/store/layout.js'
import { newExpiringFence, SHARD_NAMES, shardKey } from '../../lib/store/row.js'
import { chunk } from '../../lib/util/collections.js'
import type { LocalCloud } from '../../local/cloud/index.js'
import type { UsageByRole } from './counts.js'
import { countUsage, NOTHING } from './usage.js'

const RETENTION_MS = 30 * 86_400_000
/** Two sweeps each scan one part of the index, and neither may reach its end. */
const LARGE_INDEX = 2 * MAX_SCANNED + 100
const BATCH_WRITE_MAX = 25

function find(cloud: LocalCloud, type: string, name: string): { logicalId: string; ref: string } | undefined {
  return cloud.resources(type).find(({ logicalId }) => logicalId.includes(name))
}

export function hasCheck(cloud: LocalCloud): boolean {
  return find(cloud, 'AWS::Lambda::Function', 'Verifier') !== undefined
}

/** @throws Error unless the run completes and finds nothing missing */
export async function runCheck(cloud: LocalCloud): Promise<void> {
  const { logicalId = '' } = find(cloud, 'AWS::Lambda::Function', 'Verifier') ?? {}
  const [result] = await Promise.all([cloud.invoke(logicalId, {}), cloud.clock.advance('2m')])
  if (!/"missing":0,"completed":true/.test(JSON.stringify(result)))
    throw new Error(`Expected the hourly check to complete, got ${JSON.stringify(result)}`)
}

/** Call it at least ten minutes after a run, so that this one reads as many slices of time as after an hour. */
export function countIdleRun(cloud: LocalCloud): Promise<UsageByRole> {
  return countUsage(cloud, { roles: ['verifier'], per: 1 }, () => runCheck(cloud))
}

/** Returns a function that adds the check's reads to one event's usage. The inbox's record counts for its consumer. */
export async function countReads(
  cloud: LocalCloud,
  events: number,
): Promise<(event: UsageByRole) => UsageByRole> {
  await cloud.clock.advance('6m')
  const firstCall = cloud.calls().length
  await runCheck(cloud)
  const units = { row: 0, record: 0 }
  for (const { caller, operation, input, consumedCapacity } of cloud.calls().slice(firstCall)) {
    if (!caller.name.includes('Verifier') || operation !== 'BatchGetItem') continue
    // Each run reads the head of the log of second runs once, and the idle hour counts that.
    if (JSON.stringify(input).includes(REPLAY_PREFIX)) continue
    const isInbox = Object.keys(Object(input['RequestItems'])).some((table) => table.includes('Shipments'))
    units[isInbox ? 'record' : 'row'] += (consumedCapacity?.readUnits ?? 0) / events
  }
  return ({ consumer = NOTHING, ...others }) => ({
    ...others,
    consumer: { ...consumer, readUnits: consumer.readUnits + units.record },
    verifier: { ...NOTHING, readUnits: units.row },
  })
}

/** An hour of sweeps, once the published rows have made the index too large for one Scan. */
export async function countLargeIndex(cloud: LocalCloud): Promise<UsageByRole> {
  const { ref: table = '' } = find(cloud, 'AWS::DynamoDB::GlobalTable', 'OutboxTable') ?? {}
  const uuid = (row: number): string => `00000000-0000-7000-8000-${String(row).padStart(12, '0')}`
  const rows = Array.from({ length: LARGE_INDEX }, (_, row) => ({
    pk: { S: `OUTBOX#Order#${uuid(row)}` },
    sk: { S: uuid(row) },
    [ATTRIBUTE.shard]: {
      S: shardKey(OWNER.archive, cloud.region, SHARD_NAMES[row % SHARD_NAMES.length] ?? ''),
    },
    [ATTRIBUTE.due]: { S: newExpiringFence(cloud.clock.now() + RETENTION_MS) },
  }))
  const client = new DynamoDBClient(cloud.clientConfig)
  for (const items of chunk(rows, BATCH_WRITE_MAX))
    await client.send(
      new BatchWriteItemCommand({
        RequestItems: { [table]: items.map((Item) => ({ PutRequest: { Item } })) },
      }),
    )
  client.destroy()
  await cloud.clock.advance('1m')
  return countUsage(cloud, { roles: ['sweeper'], per: 1 / 60 }, () => cloud.clock.advance('1m'))
}
