import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { DynamoDBBatchResponse, DynamoDBRecord } from 'aws-lambda'
import { type AwsClientStub, mockClient } from 'aws-sdk-client-mock'
import { DeadLetterQueue } from '../../lib/dead-letter/send-notices.js'
import { Sender } from '../../lib/delivery/sender.js'
import { Relay } from '../../lib/relay/relay.js'
import type { OutboxStore } from '../../lib/store/outbox-store.js'
import type { TelemetrySink } from '../../lib/telemetry/sink.js'
import { MemoryStore } from '../support/delivery/memory-store.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { idOf, keyOf, outboxItem, stateOf, streamRecord } from '../support/delivery/rows.js'
import { ACCEPTED, each, type Script, ScriptedDestination } from '../support/delivery/scripted-destination.js'
import { FakeClock } from '../support/fake-clock.js'

export interface RelaySetupOptions {
  readonly script?: Script
  readonly strictOrder?: boolean
  readonly telemetry?: TelemetrySink
}

export interface RelaySetup {
  readonly clock: FakeClock
  readonly store: MemoryStore
  readonly sink: RecordingSink
  readonly sqs: AwsClientStub<SQSClient>
  readonly destination: ScriptedDestination
  /** How the destination responds. A test can replace it at any time. */
  answer: Script['answer']
  healthCheck: NonNullable<Script['healthCheck']>
  /** Writes rows named `<aggregate><number>`, and returns their stream records in the same order. */
  readonly write: (ids: readonly string[], item?: Readonly<Record<string, unknown>>) => DynamoDBRecord[]
  readonly handle: (records: readonly DynamoDBRecord[], remaining?: number) => Promise<DynamoDBBatchResponse>
  /** Replaces the relay with a new one, as after a cold start. */
  readonly restart: () => void
  readonly sent: () => string[]
  readonly row: (id: string) => Record<string, unknown>
  /** A row's status and owner, such as `PENDING/retry`. */
  readonly state: (id: string) => string
}

const CALL_TIMEOUT = 5_000

/** A relay with an in-memory table and a scripted destination. */
export function setUpRelay(options: RelaySetupOptions = {}): RelaySetup {
  const clock = new FakeClock()
  const store = new MemoryStore()
  const sink = new RecordingSink()
  const client = new SQSClient({ region: 'eu-west-1' })
  const sqs = mockClient(client)
  sqs.on(SendMessageCommand).resolves({})
  const destination = new ScriptedDestination(clock, {
    ...options.script,
    answer: (events, tries) => setup.answer(events, tries),
    healthCheck: () => setup.healthCheck(),
  })
  const newRelay = (): Relay => relayBetween(store, destination, clock, client, options, sink)
  let relay = newRelay()
  let written = 0

  const setup: RelaySetup = {
    clock,
    store,
    sink,
    sqs,
    destination,
    answer: options.script?.answer ?? each(() => ACCEPTED),
    healthCheck: options.script?.healthCheck ?? (() => undefined),
    write: (ids, item = {}) =>
      ids.map((id) => {
        const key = keyOf(id)
        const row = { pk: key.partition, sk: key.sort, ...outboxItem(id.slice(0, 1), id), ...item }
        store.put(key, row)
        // Sequence numbers start at 7, so that their order as text ("10" before "9") soon differs from the real one.
        written += 1
        return streamRecord(row, String(written + 6))
      }),
    handle: (records, remaining = 60_000) =>
      relay.handle({ Records: [...records] }, { getRemainingTimeInMillis: () => remaining }),
    restart: () => {
      relay = newRelay()
    },
    sent: () => destination.accepted.map(idOf),
    row: (id) => store.get(keyOf(id)) ?? {},
    state: (id) => stateOf(setup.row(id)),
  }
  return setup
}

export function relayBetween(
  store: OutboxStore,
  destination: ScriptedDestination,
  clock: FakeClock,
  client: SQSClient,
  { strictOrder = false, telemetry }: RelaySetupOptions,
  sink: TelemetrySink,
): Relay {
  const random = (): number => 0.5
  return new Relay({
    store,
    sender: new Sender({ destination, clock, random, strictOrder, callTimeout: CALL_TIMEOUT }),
    deadLetterQueue: new DeadLetterQueue({ client, queueUrl: 'https://dead-letters' }),
    telemetry: telemetry ?? sink,
    clock,
    random,
    tableName: 'shop-table',
    keys: { partitionKey: 'pk', sortKey: 'sk' },
    region: 'eu-west-1',
    retentionSeconds: 7 * 24 * 3_600,
    isArchived: false,
    backoff: { base: 60_000, cap: 900_000 },
  })
}

export const NO_FAILURES: DynamoDBBatchResponse = { batchItemFailures: [] }

/** The response that makes Lambda retry the batch from this record. */
export function retryFrom(record: DynamoDBRecord | undefined): DynamoDBBatchResponse {
  return { batchItemFailures: [{ itemIdentifier: record?.dynamodb?.SequenceNumber ?? 'no such record' }] }
}
