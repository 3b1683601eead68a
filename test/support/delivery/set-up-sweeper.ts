import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { type AwsClientStub, mockClient } from 'aws-sdk-client-mock'
import { DeadLetterQueue } from '../../../lib/dead-letter/send-notices.js'
import { Sender } from '../../../lib/delivery/sender.js'
import type { EventDestination, OutgoingEvent } from '../../../lib/destination/event-destination.js'
import type { Owner } from '../../../lib/store/layout.js'
import type { MappingState } from '../../../lib/sweeper/grace.js'
import { Sweeper, type SweeperOptions } from '../../../lib/sweeper/sweeper.js'
import { FakeClock, START } from '../fake-clock.js'
import { MemoryIndex } from './memory-index.js'
import { MemoryStore } from './memory-store.js'
import { RecordingSink } from './recording-sink.js'
import { idOf, keyOf, outboxItem, stateOf } from './rows.js'
import { ACCEPTED, each, type Script, ScriptedDestination } from './scripted-destination.js'

export const SECOND = 1_000
export const MINUTE: number = 60 * SECOND
export const HOUR: number = 60 * MINUTE

export interface SweeperSetup {
  readonly clock: FakeClock
  readonly store: MemoryStore
  readonly index: MemoryIndex
  readonly sink: RecordingSink
  readonly sqs: AwsClientStub<SQSClient>
  readonly destination: ScriptedDestination
  answer: Script['answer']
  healthCheck: NonNullable<Script['healthCheck']>
  mapping: () => MappingState
  /** Runs before each call to the destination. */
  beforeSend: (events: readonly OutgoingEvent[]) => Promise<void>
  /** Writes rows named `<aggregate><number>` that are due in `due` milliseconds. */
  readonly write: (owner: Owner, ids: readonly string[], due: number, item?: Item) => void
  readonly sweep: (remaining?: number) => Promise<void>
  /** Runs a sweep that remembers nothing of earlier ones, as after a cold start. */
  readonly sweepInNewProcess: () => Promise<void>
  /** Creates a second sweeper for the same outbox. */
  readonly newSweeper: () => Sweeper
  readonly sent: () => string[]
  readonly calls: () => string[]
  readonly row: (id: string) => Record<string, unknown>
  /** A row's status and owner, such as `PENDING/retry`. */
  readonly state: (id: string) => string
  readonly states: (...ids: string[]) => string[]
  /** When a row is due, in milliseconds after `START`. */
  readonly dueIn: (id: string) => number
}

type Item = Readonly<Record<string, unknown>>

const CALL_TIMEOUT = 5_000
export const SWEEP_TIMEOUT = 55_000

/** A sweeper with an in-memory table and a scripted destination. */
export function setUpSweeper(
  settings: Partial<SweeperOptions> = {},
  script: Partial<Script> = {},
): SweeperSetup {
  const clock = new FakeClock()
  const store = new MemoryStore()
  const index = new MemoryIndex(store)
  const sink = new RecordingSink()
  const client = new SQSClient({ region: 'eu-west-1' })
  const sqs = mockClient(client)
  sqs.on(SendMessageCommand).resolves({})
  const destination = new ScriptedDestination(clock, {
    ...script,
    answer: (events, tries) => setup.answer(events, tries),
    healthCheck: () => setup.healthCheck(),
  })
  const watched: EventDestination = {
    maxEntries: destination.maxEntries,
    maxBytes: destination.maxBytes,
    bytesOf: destination.bytesOf,
    healthCheck: destination.healthCheck,
    send: async (events) => {
      await setup.beforeSend(events)
      return destination.send(events)
    },
  }
  const random = (): number => 0.5
  const newSweeper = (): Sweeper =>
    new Sweeper({
      store,
      index,
      sender: new Sender({
        destination: watched,
        clock,
        random,
        strictOrder: false,
        callTimeout: CALL_TIMEOUT,
        followers: 'overtake',
      }),
      destination: watched,
      deadLetterQueue: new DeadLetterQueue({ client, queueUrl: 'https://dead-letters' }),
      mapping: { state: async () => setup.mapping() },
      telemetry: sink,
      clock,
      random,
      tableName: 'shop-table',
      region: 'eu-west-1',
      retentionSeconds: 7 * 24 * 3_600,
      grace: 75 * MINUTE,
      relayTimeout: MINUTE,
      lease: 2 * MINUTE,
      giveUpAfter: 24 * HOUR,
      backoff: { base: MINUTE, cap: 15 * MINUTE },
      ...settings,
    })
  const sweeper = newSweeper()

  const setup: SweeperSetup = {
    clock,
    store,
    index,
    sink,
    sqs,
    destination,
    answer: script.answer ?? each(() => ACCEPTED),
    healthCheck: script.healthCheck ?? (() => undefined),
    mapping: () => ({ isStopped: false }),
    beforeSend: async () => undefined,
    write: (owner, ids, due, item = {}) => {
      for (const [position, id] of ids.entries()) {
        const pending = outboxItem(id.slice(0, 1), id)
        store.put(keyOf(id), {
          pk: keyOf(id).partition,
          sk: id,
          ...pending,
          obShard: `${owner}${String(pending['obShard']).slice(1)}`,
          obDue: `${new Date(clock.now() + due + position).toISOString()}#${id}`,
          ...item,
        })
      }
    },
    sweep: (remaining = SWEEP_TIMEOUT) => sweeper.sweep({ getRemainingTimeInMillis: () => remaining }),
    sweepInNewProcess: () => newSweeper().sweep({ getRemainingTimeInMillis: () => SWEEP_TIMEOUT }),
    newSweeper,
    sent: () => destination.accepted.map(idOf),
    calls: () => destination.calls.map((events) => events.map(idOf).join(' ')),
    row: (id) => store.get(keyOf(id)) ?? {},
    state: (id) => stateOf(setup.row(id)),
    states: (...ids) => ids.map(setup.state),
    dueIn: (id) => Date.parse(String(setup.row(id)['obDue']).slice(0, 24)) - START,
  }
  return setup
}

/** Returns `a0001`, `a0002`, and so on. */
export function idsOf(aggregate: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${aggregate}${String(index + 1).padStart(4, '0')}`)
}
