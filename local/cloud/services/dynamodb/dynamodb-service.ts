import type { Backend } from '../../gateway/backend.js'
import type { LocalEnvironment, ResourceProvider } from '../resource-provider.js'
import { dynamoDbBackend, RequestTokens } from './dynamodb-backend.js'
import type { DynamoDbEngine } from './dynamodb-engine.js'
import type { KeysOf } from './partiql/rewrite.js'
import { Replica } from './streams/replica.js'
import { type StreamOptions, streamSettings } from './streams/stream-options.js'
import { StreamRegistry } from './streams/stream-registry.js'
import { acceptTableArns } from './table-arns.js'
import { tableProvider } from './table-provider.js'
import { ArnTranslation, Tables } from './tables.js'
import { ExpirySweep, TimeToLive } from './time-to-live.js'
import { WriteGate } from './write-gate.js'

export interface DynamoDbService {
  readonly backend: Backend
  readonly providers: readonly ResourceProvider[]
  readonly streams: StreamRegistry
  readonly keysOf: KeysOf
  /** Grows with every write to any table. */
  readonly countWrites: () => number
  readonly replicaOf: (tableName: string) => Replica
  readonly stop: () => Promise<void>
}

/** Creates DynamoDB. An engine stores the items. The local cloud handles streams, their shards and time. */
export function createDynamoDbService(
  environment: LocalEnvironment,
  engine: () => Promise<DynamoDbEngine>,
  options: StreamOptions | undefined,
): DynamoDbService {
  const { region, accountId, clock, activity, spies, random } = environment
  const arns = new ArnTranslation(region, accountId)
  const gate = new WriteGate()
  const timeToLive = new TimeToLive(clock)
  const streams = new StreamRegistry(environment, streamSettings(options))
  const tables = new Tables({ engine, arns, streams, timeToLive, gate, clock })
  const keysOf = (tableName: string): readonly string[] => tables.keysOf(tableName)
  const expiry = new ExpirySweep({
    engine,
    streams,
    timeToLive,
    keysOf,
    gate,
    clock,
    activity,
    spies,
    random,
  })
  const tokens = new RequestTokens(clock)
  const backend = dynamoDbBackend({ engine, arns, tables, streams, timeToLive, expiry, tokens, gate, clock })
  return {
    backend: acceptTableArns(backend, environment),
    providers: [
      tableProvider('AWS::DynamoDB::Table', engine, tables, timeToLive, spies.warn),
      tableProvider('AWS::DynamoDB::GlobalTable', engine, tables, timeToLive, spies.warn),
    ],
    streams,
    keysOf,
    countWrites: () => gate.finishedWrites,
    replicaOf: (tableName) =>
      new Replica({
        tableName,
        engine,
        keysOf,
        streams,
        gate,
        activity,
        onWritten: (written) => expiry.written(written),
      }),
    stop: () => expiry.stop(),
  }
}
