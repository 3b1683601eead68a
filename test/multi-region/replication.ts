import { isDeepStrictEqual } from 'node:util'
import type { _Record } from '@aws-sdk/client-dynamodb-streams'
import {
  DescribeStreamCommand,
  DynamoDBStreamsClient,
  GetRecordsCommand,
  GetShardIteratorCommand,
} from '@aws-sdk/client-dynamodb-streams'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { RegionSetup } from './set-up.js'

type Item = Readonly<Record<string, unknown>>

interface Change {
  readonly key: Item
  readonly name: string
  /** Absent if the item was deleted. */
  readonly image?: Item
  readonly version: Version
}

/** The later of two versions wins. The Region's name breaks a tie. */
interface Version {
  readonly at: number
  readonly region: string
}

export interface ReplicateOptions {
  /** Several changes of one item arrive as one. */
  readonly coalesce?: boolean
  /** The sort keys of the items whose changes are held back. */
  readonly late?: readonly string[]
}

/** One Region's item versions, and the changes that it has not replicated yet. */
class Side {
  readonly region: RegionSetup
  readonly tail: StreamTail
  readonly versions: Map<string, Version> = new Map()
  /** Writes that replication made here. Their stream records must not be replicated back. */
  readonly echoes: Map<string, (Item | undefined)[]> = new Map()
  outgoing: Change[] = []

  constructor(region: RegionSetup) {
    this.region = region
    this.tail = new StreamTail(region)
  }

  async readStream(): Promise<void> {
    for (const record of await this.tail.next()) {
      const change = this.#changeOf(record)
      const [echo] = this.echoes.get(change.name) ?? []
      if (this.echoes.get(change.name)?.length && isDeepStrictEqual(echo, change.image)) {
        this.echoes.get(change.name)?.shift()
        continue
      }
      this.versions.set(change.name, change.version)
      this.outgoing.push(change)
    }
  }

  #changeOf({ dynamodb }: _Record): Change {
    const key = unmarshall(dynamodb?.Keys ?? {})
    const name = JSON.stringify([key['pk'], key['sk']])
    const written = dynamodb?.ApproximateCreationDateTime?.getTime() ?? 0
    // A write is always later than the version that it replaces.
    const at = Math.max(written, (this.versions.get(name)?.at ?? 0) + 1)
    const image = dynamodb?.NewImage === undefined ? undefined : unmarshall(dynamodb.NewImage)
    return { key, name, version: { at, region: this.region.region }, ...(image ? { image } : {}) }
  }
}

/**
 * Replicates between two tables like an eventually consistent global table. It copies each Region's stream to the other
 * table, item by item, and the last writer wins.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/V2globaltables_HowItWorks.html
 */
export class Replication {
  readonly #sides: readonly [Side, Side]

  constructor(one: RegionSetup, other: RegionSetup) {
    this.#sides = [new Side(one), new Side(other)]
  }

  /** Replicates in both directions. */
  async exchange(options: ReplicateOptions = {}): Promise<void> {
    const [one, other] = this.#sides
    await this.from(one.region, options)
    await this.from(other.region, options)
  }

  /** Replicates this Region's changes to the other Region, but not the other way. */
  async from(region: RegionSetup, { coalesce = false, late = [] }: ReplicateOptions = {}): Promise<void> {
    const [source, target] = this.#sides[0].region === region ? this.#sides : [this.#sides[1], this.#sides[0]]
    await source.readStream()
    await target.readStream()
    const isLate = ({ key }: Change): boolean => late.includes(String(key['sk']))
    const leaving = source.outgoing.filter((change) => !isLate(change))
    source.outgoing = source.outgoing.filter(isLate)
    const changes = coalesce ? [...new Map(leaving.map((change) => [change.name, change])).values()] : leaving
    const replica = target.region.cloud.replica('OrdersTable/Table')
    for (const change of changes) {
      if (!isLater(change.version, target.versions.get(change.name))) continue
      target.versions.set(change.name, change.version)
      target.echoes.set(change.name, [...(target.echoes.get(change.name) ?? []), change.image])
      await (change.image === undefined ? replica.delete(change.key) : replica.put(change.image))
    }
  }
}

function isLater(version: Version, than: Version | undefined): boolean {
  if (than === undefined || version.at !== than.at) return than === undefined || version.at > than.at
  return version.region > than.region
}

/** Reads the records that a table's stream has gained since the last read. */
class StreamTail {
  readonly #region: RegionSetup
  /** The last sequence number of each shard. */
  readonly #positions: Map<string, string> = new Map()

  constructor(region: RegionSetup) {
    this.#region = region
  }

  async next(): Promise<readonly _Record[]> {
    const { cloud } = this.#region
    await cloud.quiet()
    const client = new DynamoDBStreamsClient(cloud.clientConfig)
    try {
      const StreamArn = cloud.attribute('OrdersTable/Table', 'StreamArn')
      const { StreamDescription: stream } = await client.send(new DescribeStreamCommand({ StreamArn }))
      const records: _Record[] = []
      for (const { ShardId = '' } of stream?.Shards ?? [])
        records.push(...(await this.#nextOf(client, StreamArn, ShardId)))
      return records
    } finally {
      client.destroy()
    }
  }

  async #nextOf(client: DynamoDBStreamsClient, StreamArn: string, ShardId: string): Promise<_Record[]> {
    const SequenceNumber = this.#positions.get(ShardId)
    const ShardIteratorType = SequenceNumber === undefined ? 'TRIM_HORIZON' : 'AFTER_SEQUENCE_NUMBER'
    const input = { StreamArn, ShardId, ShardIteratorType, SequenceNumber } as const
    let { ShardIterator } = await client.send(new GetShardIteratorCommand(input))
    const records: _Record[] = []
    while (ShardIterator !== undefined) {
      const page = await client.send(new GetRecordsCommand({ ShardIterator }))
      records.push(...(page.Records ?? []))
      ShardIterator = page.Records?.length === 0 ? undefined : page.NextShardIterator
    }
    const last = records.at(-1)?.dynamodb?.SequenceNumber
    if (last !== undefined) this.#positions.set(ShardId, last)
    return records
  }
}
