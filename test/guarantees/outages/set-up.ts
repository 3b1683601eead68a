import type { Stack } from 'aws-cdk-lib'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import type { LocalCloud, LocalCloudOptions, RecordedCall } from 'serverless-outbox/local'
import { type OutboxCloudSetup, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { thingHappened } from '../../support/events.js'
import { sentEventIds } from '../calls.js'

export interface OutageSetup extends OutboxCloudSetup {
  /** Construct path of the sweeper's function. */
  readonly sweeper: string
  readonly writer: EventWriter
  readonly watch: CallCounter
}

interface OutageOptions {
  readonly props?: (stack: Stack) => TransactionalOutboxProps
  readonly local?: Omit<LocalCloudOptions, 'assembly'>
}

/** Starts an outbox with a service that writes to it, and counts their calls. */
export async function setUpOutage({ props, local }: OutageOptions = {}): Promise<OutageSetup> {
  const setup = await setUpOutboxCloud(props, {}, local)
  return {
    ...setup,
    sweeper: SWEEPER,
    writer: new EventWriter(setup),
    watch: new CallCounter(setup),
  }
}

/** Advances the cloud's clock to a time in epoch milliseconds, unless it is already later. */
export async function advanceTo({ clock }: LocalCloud, time: number): Promise<void> {
  await clock.advance(Math.max(0, time - clock.now()))
}

interface Written {
  readonly eventId: string
  readonly aggregateId: string
  /** When the commit succeeded, in epoch milliseconds on the cloud's clock. */
  readonly at: number
}

export interface Rate {
  /** The number of events in each transaction. */
  readonly events: number
  /** The cloud's milliseconds between two transactions. */
  readonly every: number
}

/** 20 events a second. */
export const BUSY: Rate = { events: 20, every: 1_000 }
/** One event every 30 seconds. */
export const CALM: Rate = { events: 1, every: 30_000 }

/** This many aggregates take turns. */
const AGGREGATES = 10

/** A service that writes events on the cloud's clock, and acknowledges each commit to the ledger. */
class EventWriter {
  readonly written: Written[] = []
  /** The number of successful transactions. */
  transactions = 0
  readonly #setup: OutboxCloudSetup
  readonly #outbox: Outbox
  readonly #versions = new Map<string, number>()
  #turn = 0

  constructor(setup: OutboxCloudSetup) {
    const { cloud, tableName, documents } = setup
    this.#setup = setup
    this.#outbox = new Outbox({ tableName, source: 'guarantees', client: documents, clock: cloud.clock })
  }

  /** Creates an aggregate's next event. By default the aggregates take turns. */
  event(text = 'x', aggregateId?: string): OutboxEvent {
    const id = aggregateId ?? `${this.#turn++ % AGGREGATES}`
    const aggregateVersion = (this.#versions.get(id) ?? 0) + 1
    this.#versions.set(id, aggregateVersion)
    return thingHappened.create({ aggregateId: id, aggregateVersion, data: { text } })
  }

  async commit(...events: readonly OutboxEvent[]): Promise<void> {
    const { cloud, ledger } = this.#setup
    await this.#outbox.transact((tx) => tx.publish(...events))
    this.transactions += 1
    const at = cloud.clock.now()
    for (const { eventId, aggregateId } of events) {
      ledger.acknowledge(eventId)
      this.written.push({ eventId, aggregateId, at })
    }
  }

  /** Writes at a rate while the cloud's clock advances by `duration` milliseconds. */
  async keepWriting({ events, every }: Rate, duration: number): Promise<void> {
    const { clock } = this.#setup.cloud
    for (const until = clock.now() + duration; clock.now() < until; await clock.advance(every))
      await this.commit(...Array.from({ length: events }, () => this.event()))
  }
}

/** Counts calls as they happen, because the cloud keeps only its recent calls, and a long outage makes more. */
class CallCounter {
  /** The writer's transactions. */
  readonly commits: { sent: number; failed: number } = { sent: 0, failed: 0 }
  /** Messages that functions sent to the dead-letter queue. */
  notices = 0
  /** Messages about records that the relay's mapping gave up on. */
  givenUp = 0
  /** IDs of the events that the bus accepted, in that order. */
  readonly accepted: string[] = []
  /** For each event ID, how often a function logged that it had sent the event, but that marking its row timed out. */
  readonly timedOutMarks: Map<string, number> = new Map()
  readonly #setup: OutboxCloudSetup
  /** For each caller, the IDs of the events that it sent in successful calls. */
  readonly #sent = new Map<string, Set<string>>()

  constructor(setup: OutboxCloudSetup) {
    this.#setup = setup
    setup.cloud.listen({
      onCall: (call) => this.#count(call),
      onLogLine: ({ line }) => {
        if (!line.includes('"outcome":"published"')) return
        const { eventId, errorCode } = JSON.parse(line)
        if (errorCode === 'TimeoutError')
          this.timedOutMarks.set(eventId, (this.timedOutMarks.get(eventId) ?? 0) + 1)
      },
      onEvent: ({ detailText }) => {
        const { metadata } = JSON.parse(detailText) as { readonly metadata?: { readonly eventId: string } }
        if (metadata !== undefined) this.accepted.push(metadata.eventId)
      },
    })
  }

  /** @param functionPath construct path of the function that sent them */
  sentBy(functionPath: string): ReadonlySet<string> {
    return this.#sent.get(this.#setup.cloud.logicalId(functionPath)) ?? new Set()
  }

  /** Resets what `sentBy` returns. */
  forgetSent(): void {
    this.#sent.clear()
  }

  #count(call: RecordedCall): void {
    const { operation, caller, errorCode, input } = call
    if (operation === 'TransactWriteItems' && caller.kind === 'user') {
      this.commits.sent += 1
      if (errorCode !== undefined) this.commits.failed += 1
    } else if (operation === 'SendMessage' && errorCode === undefined) {
      if (input['QueueUrl'] === this.#setup.deadLetterQueueUrl) this.notices += 1
      else if (caller.name === 'lambda.amazonaws.com') this.givenUp += 1
    } else if (operation === 'PutEvents' && errorCode === undefined) {
      const sent = this.#sent.get(caller.name) ?? new Set()
      for (const eventId of sentEventIds(call)) sent.add(eventId)
      this.#sent.set(caller.name, sent)
    }
  }
}
