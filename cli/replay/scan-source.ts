import { type DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import type { KeyNames } from '../../lib/environment.js'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import { keyAttributes, type RowKey, rowIdentity } from '../../lib/store/row.js'
import { eventIdOf, inEventOrder, scanRows } from '../../lib/store/scan-rows.js'
import { chunk } from '../../lib/util/collections.js'
import { earliestPublication, mayMatchFilters, type ReplayFilters } from './filters.js'
import { ReplayError } from './replay-plan.js'
import { rowItem } from './row-source.js'
import type { ReplaySource, SourceItem } from './source.js'

export interface ScanSourceOptions {
  readonly client: DynamoDBDocumentClient
  readonly tableName: string
  readonly keys: KeyNames
  readonly filters: ReplayFilters
}

interface Candidate {
  readonly eventId: string
  readonly key: RowKey
}

const CONCURRENT_READS = 25

/**
 * Reads the rows of a time range from an outbox without an archive, in order of event ID. The position is an event ID.
 * Such rows are in no index, so it scans the table once.
 */
export class ScanSource implements ReplaySource {
  readonly #options: ScanSourceOptions
  #candidates: Promise<readonly Candidate[]> | undefined

  constructor(options: ScanSourceOptions) {
    this.#options = options
  }

  /** @throws ReplayError when the role may not scan, the SDK's error */
  async *read(after?: string): AsyncGenerator<SourceItem, void, undefined> {
    this.#candidates ??= this.#scan().catch(explainDenial)
    const remaining = (await this.#candidates).filter(({ eventId }) => after === undefined || eventId > after)
    for (const part of chunk(remaining, CONCURRENT_READS))
      yield* (await Promise.all(part.map((candidate) => this.#get(candidate)))).flat()
  }

  async #scan(): Promise<readonly Candidate[]> {
    const { client, filters } = this.#options
    const { keys } = await scanRows(client, this.#options, {
      // A key does not say when its row was published.
      filter: filters.orPublished && {
        expression: '#publishedAt >= :earliest OR attribute_not_exists(#publishedAt)',
        names: { '#publishedAt': ATTRIBUTE.publishedAt },
        values: { ':earliest': new Date(earliestPublication(filters)).toISOString() },
      },
      isWanted: (key) => {
        const identity = rowIdentity(key)
        return identity !== undefined && mayMatchFilters(identity, filters)
      },
    })
    return inEventOrder(keys).map((key) => ({ eventId: eventIdOf(key), key }))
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
      "Without an archive, a time range needs a scan of the table's keys. Give your role `outbox.grantRecover`, or use --aggregate <Type/id>",
    )
  throw error
}
