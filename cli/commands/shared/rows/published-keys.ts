// The two ways to find the rows that were published in a time range. Both can read in parallel, and keep no order.

import { ATTRIBUTE, OWNER } from '../../../../lib/store/layout.js'
import { indexPages, OwnerIndex } from '../../../../lib/store/owner-index.js'
import { dueBy, fenceTime, type RowKey, SHARD_NAMES, shardKey } from '../../../../lib/store/row.js'
import { scanPages } from '../../../../lib/store/scan-rows.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { ignoreDenials } from '../../denied-reads.js'
import { boundaryAdvice, CliError, goOnIfDenied, isDenied } from '../../errors.js'
import { isProvisioned } from '../aws/table-reads.js'
import type { Deployment } from '../deployment/deployment.js'
import { periodsIn, type RetentionPeriod, type Span } from './retention-periods.js'

const CONCURRENT_READS = 8
const KEYS_PER_PAGE = 1_000
/** A Scan of this many rows takes about two read units, and a Query of each shard at least 16. */
const SMALL_INDEX = 100

export type KeyPages = AsyncGenerator<readonly RowKey[]>
/** Gets an estimate from 0 to 1. */
export type OnProgress = (fraction: number) => void

/** This Region's rows that are due for the archive in these spans. @throws the SDK's error */
export async function* keysInIndex(
  { clients, outbox }: Deployment,
  spans: readonly Span[],
  onProgress: OnProgress,
): KeyPages {
  const index = new OwnerIndex(clients.documents, outbox)
  const shards = await findPublishedShards(index, await clients.region())
  let finished = 0
  async function* inShard(shard: string): KeyPages {
    for (const { from, to } of spans) {
      const pages = indexPages(index, {
        shard,
        from: Number.isFinite(from) ? new Date(from).toISOString() : undefined,
        before: Number.isFinite(to) ? dueBy(to) : undefined,
        limit: KEYS_PER_PAGE,
      })
      for await (const { entries } of pages) yield entries.map(({ key }) => key)
    }
    finished += 1
    onProgress(finished / shards.length)
  }
  yield* interleaved(shards.map(inShard))
}

/** No row in the index was published from `range.from` until just before this time. @throws the SDK's error */
export async function findQuietUntil(
  { clients, outbox }: Deployment,
  periods: readonly RetentionPeriod[],
  range: Span,
): Promise<number> {
  const retentions = periodsIn(periods, range).map(({ retention }) => retention)
  if (retentions.length === 0 || !retentions.every((one) => one !== undefined)) return range.from
  const index = new OwnerIndex(clients.documents, outbox)
  const shards = await findPublishedShards(index, await clients.region())
  const from = new Date(range.from + Math.min(...retentions)).toISOString()
  const pages = await mapConcurrently(shards, (shard) => index.page({ shard, from, limit: 1 }), {
    concurrency: CONCURRENT_READS,
  })
  const dues = pages.flatMap(({ entries }) => entries.map(({ due }) => fenceTime(due) || 0))
  return Math.max(range.from, Math.min(range.to, Math.min(...dues) - Math.max(...retentions)))
}

/**
 * The index partitions that may hold this Region's published rows. That is all 32 if the index is large, or if the role
 * may not scan it.
 *
 * @throws the SDK's error
 */
async function findPublishedShards(index: OwnerIndex, region: string): Promise<string[]> {
  const shards = SHARD_NAMES.map((name) => shardKey(OWNER.archive, region, name))
  const entries = await ignoreDenials(() => index.all(SMALL_INDEX, () => false)).catch(goOnIfDenied)
  if (entries === undefined) return shards
  const filled = new Set(entries.map(({ shard }) => shard))
  return shards.filter((shard) => filled.has(shard))
}

/** The rows of all Regions that were published in the range. @throws CliError, the SDK's error */
export async function* keysInTable(
  { clients, outbox, table }: Deployment,
  { from, to }: Span,
  onProgress: OnProgress,
): KeyPages {
  const filter = {
    expression: '#publishedAt BETWEEN :from AND :to',
    names: { '#publishedAt': ATTRIBUTE.publishedAt },
    values: { ':from': new Date(from).toISOString(), ':to': new Date(to).toISOString() },
  }
  const description = await table()
  const readers = isProvisioned(description) ? 1 : CONCURRENT_READS
  const segments = Array.from({ length: readers }, (_, index) =>
    scanPages(clients.documents, outbox, { filter, segment: { index, of: readers } }),
  )
  const { ItemCount = 0 } = description
  let scanned = 0
  try {
    for await (const page of interleaved(segments)) {
      scanned += page.scanned
      onProgress(scanned / Math.max(1, scanned, ItemCount))
      yield page.keys
    }
  } catch (error) {
    if (!isDenied(error)) throw error
    const denied = `You are not allowed to scan the keys of table ${outbox.tableName}`
    const advice = boundaryAdvice(String(error))
    throw new CliError(
      advice === undefined
        ? `${denied}. Give your role \`outbox.grantOnCall\`, or \`outbox.grantVerify\` if it only verifies`
        : `${denied}: ${advice}`,
    )
  }
}

/** Takes turns between a few sources at a time. Each reads one page ahead. */
async function* interleaved<Page>(sources: readonly AsyncGenerator<Page>[]): AsyncGenerator<Page> {
  const waiting = [...sources]
  const turns: { source: AsyncGenerator<Page>; next: Promise<IteratorResult<Page>> }[] = []
  const readAhead = (source: AsyncGenerator<Page> | undefined): void => {
    if (source === undefined) return
    const next = source.next()
    // A failure is thrown when its turn comes.
    next.catch(() => undefined)
    turns.push({ source, next })
  }
  for (const source of waiting.splice(0, CONCURRENT_READS)) readAhead(source)
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) {
    const { done, value } = await turn.next
    readAhead(done ? waiting.shift() : turn.source)
    if (!done) yield value
  }
}
