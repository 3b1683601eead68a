// What `outbox verify` is compared with: it reads each key, row and inbox record through the SDK, and ignores them.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { BatchGetCommand, DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import pMap from 'p-map'
import { DEFAULT_KEYS as keys } from '../../lib/environment.js'
import { BATCH_GET_MAX_KEYS } from '../../lib/limits.js'
import { INBOX_PREFIX } from '../../lib/store/layout.js'
import { indexPages, OwnerIndex } from '../../lib/store/owner-index.js'
import { keyAttributes, SHARD_NAMES } from '../../lib/store/row.js'
import { chunk } from '../../lib/util/collections.js'
import { peakMegabytes } from '../shared/peak-memory.js'

/** The command reads 8 batches of rows and 8 of records at once. */
const CONCURRENT_CALLS = 16

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const index = new OwnerIndex(documents, { tableName: 'bench', keys, ttlAttribute: 'obExpiresAt' })
const read = (Keys: Record<string, string>[], ConsistentRead: boolean): Promise<unknown> =>
  documents.send(new BatchGetCommand({ RequestItems: { bench: { Keys, ConsistentRead } } }))

async function readShard(shard: string): Promise<void> {
  for await (const { entries } of indexPages(index, { shard, limit: 1_000 }))
    for (const batch of chunk(entries, BATCH_GET_MAX_KEYS)) {
      await read(
        batch.map(({ key }) => keyAttributes(key, keys)),
        true,
      )
      await read(
        batch.map(({ key }) => ({ pk: `${INBOX_PREFIX}Counter#${key.sort}`, sk: 'INBOX' })),
        false,
      )
    }
}

await pMap(SHARD_NAMES, readShard, { concurrency: CONCURRENT_CALLS })
documents.destroy()
console.log(peakMegabytes())
