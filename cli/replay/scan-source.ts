import { type DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../lib/aws/paginate.js'
import type { KeyNames } from '../../lib/environment.js'
import { ATTRIBUTE, OWNER, ownerOf } from '../../lib/store/layout.js'
import type { IndexCursor, OwnerIndex } from '../../lib/store/owner-index.js'
import { keyAttributes, type RowKey, rowIdentity } from '../../lib/store/row.js'
import { eventIdOf, inEventOrder, scanRows } from '../../lib/store/scan-rows.js'
import { chunk } from '../../lib/util/collections.js'
import { earliestPublication, mayMatchFilters, type SourceFilters } from './filters.js'
import { ReplayError } from './replay-plan.js'
import { rowItem } from './row-source.js'
import type { ReplaySource, SourceItem } from './source.js'

export interface ScanSourceOptions {
  readonly client: DynamoDBDocumentClient
  readonly tableName: string
  readonly keys: KeyNames
  readonly filters: SourceFilters
  /** Set if the index has all rows of the range, as it does with the hourly check. */
  readonly index?: Pick<OwnerIndex, 'part'>
  /** No published row of the range is due before this time. ISO 8601, UTC. */
  readonly dueFrom?: string
}

interface Candidate {
  readonly eventId: string
  readonly key: RowKey
}

const CONCURRENT_READS = 25
/** More than the 1 MB of a page can hold. */
const KEYS_PER_PAGE = 10_000

/**
 * Reads the rows of a time range from an outbox without an archive, in order of event ID. The position is an event ID.
 * It finds their keys with one scan: of the index if that has them all, and otherwise of the table.
 */
export class ScanSource implements ReplaySource {
  readonly #options: ScanSourceOptions
  #candidates: Promise<readonly Candidate[]> | undefined

  constructor(options: ScanSourceOptions) {
    this.#options = options
  }

  /** @throws ReplayError when the role may not scan, the SDK's error */
  async *read(after?: string): AsyncGenerator<SourceItem, void, undefined> {
    this.#candidates ??= this.#findCandidates()
    const remaining = (await this.#candidates).filter(({ eventId }) => after === undefined || eventId > after)
    for (const part of chunk(remaining, CONCURRENT_READS))
      yield* (await Promise.all(part.map((candidate) => this.#get(candidate)))).flat()
  }

  async #findCandidates(): Promise<readonly Candidate[]> {
    const { index } = this.#options
    const keys = await (index === undefined ? this.#scanTable().catch(explainDenial) : this.#scanIndex(index))
    return inEventOrder(keys).map((key) => ({ eventId: eventIdOf(key), key }))
  }

  async #scanTable(): Promise<readonly RowKey[]> {
    const { client, filters } = this.#options
    const { keys } = await scanRows(client, this.#options, {
      // A key does not say when its row was published.
      filter: filters.orPublished && {
        expression: '#publishedAt >= :earliest OR attribute_not_exists(#publishedAt)',
        names: { '#publishedAt': ATTRIBUTE.publishedAt },
        values: { ':earliest': new Date(earliestPublication(filters)).toISOString() },
      },
      isWanted: (key) => this.#mayMatch(key),
    })
    return keys
  }

  async #scanIndex(index: Pick<OwnerIndex, 'part'>): Promise<readonly RowKey[]> {
    const { dueFrom = '' } = this.#options
    // A row that is published meanwhile moves within the index, and can come twice.
    const keys = new Map<string, RowKey>()
    for await (const { entries } of paginate('next', (after?: IndexCursor) =>
      index.part(after, KEYS_PER_PAGE),
    ))
      for (const { key, shard, due } of entries)
        if ((ownerOf(shard) !== OWNER.archive || due >= dueFrom) && this.#mayMatch(key))
          keys.set(JSON.stringify(key), key)
    return [...keys.values()]
  }

  #mayMatch(key: RowKey): boolean {
    const identity = rowIdentity(key)
    return identity !== undefined && mayMatchFilters(identity, this.#options.filters)
  }

  /** A row that has expired since the scan is left out. The run notices that by its plan's count. */
  async #get({ eventId, key }: Candidate): Promise<SourceItem[]> {
    const { client, tableName, keys } = this.#options
    const { Item } = await client.send(
      new GetCommand({ TableName: tableName, Key: keyAttributes(key, keys), ConsistentRead: true }),
    )
    return Item === undefined ? [] : [rowItem(key, Item, eventId)]
  }
}

function explainDenial(error: unknown): never {
  if (error instanceof Error && error.name === 'AccessDeniedException')
    throw new ReplayError(
      "Without an archive or the hourly check, a time range needs a scan of the table's keys. Give your role `outbox.grantRecover`, or use --aggregate <Type/id>",
    )
  throw error
}
