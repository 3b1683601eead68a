import { setImmediate } from 'node:timers/promises'
import type { DynamoDBBatchResponse, DynamoDBStreamEvent, SQSBatchResponse, SQSEvent } from 'aws-lambda'
import { streamRecord } from '../support/delivery/rows.js'
import { INVARIANT } from '../support/invariants.js'
import { Bus, POISONS } from './aws/bus.js'
import { Calls, type Fault, type PendingCall } from './aws/calls.js'
import { Queues, readNotice } from './aws/queues.js'
import { type Batch, StreamShard } from './aws/stream-shard.js'
import type { Table, TableOptions } from './aws/table.js'
import { deathId, type EventRecord, type Item } from './checks/event-record.js'
import { Observer } from './checks/observer.js'
import { type Chooser, seeded } from './random.js'
import { type SimulationSettings, START, TIMES } from './settings.js'
import { type Environment, FakeArchive, type FakeMapping, type Services } from './workers/environment.js'
import { Pool, redriveHandler, relayHandler, sweeperHandler } from './workers/functions.js'
import { type Worker, Workers } from './workers/workers.js'

const SHARDS = 2
/** A caller gives up on a request after this many milliseconds. */
const REQUEST_TIMEOUT = 5_000

/** The outbox's real functions, surrounded by fake AWS services. Nothing happens until an action makes it happen. */
export class Simulation {
  now: number = START
  readonly settings: SimulationSettings
  readonly observer: Observer
  readonly calls: Calls
  readonly workers: Workers
  readonly bus: Bus
  readonly queues: Queues
  readonly mapping: FakeMapping = { state: 'Enabled', changedAt: START }
  readonly archive: FakeArchive
  readonly shards: readonly StreamShard[] = Array.from({ length: SHARDS }, () => new StreamShard())
  readonly table: Table
  readonly services: Services
  readonly relays: Pool<DynamoDBStreamEvent, DynamoDBBatchResponse>
  readonly sweepers: Pool<undefined, void>
  readonly redrives: Pool<SQSEvent, SQSBatchResponse>
  readonly #environments = new WeakMap<Worker, Environment>()
  #written = 0
  #poisonRate: number

  constructor(settings: SimulationSettings, makeTable: (options: TableOptions) => Table) {
    seeded.restart(settings.seed)
    this.settings = settings
    this.#poisonRate = settings.poisonRate
    const now = (): number => this.now
    this.observer = new Observer({
      now,
      strictOrder: settings.strictOrder,
      giveUpAfter: TIMES.giveUpAfter,
      graceOf: (worker) => this.#graceOf(worker),
      workers: () => this.workers.running,
    })
    this.calls = new Calls(now)
    this.workers = new Workers(this.observer, this.calls, now)
    this.bus = new Bus(this.observer, now)
    this.queues = new Queues(this.observer)
    this.archive = new FakeArchive(this.observer, settings.archive)
    const { calls, bus, queues, mapping, archive } = this
    this.services = { calls, bus, queues, mapping, archive, now }
    this.table = makeTable({ observer: this.observer, committed: (rows) => this.#committed(rows) })
    const common = {
      onError: (worker: Worker, error: unknown) => {
        if (worker.role !== 'relay')
          this.observer.violate(INVARIANT.noThrow, `${worker.name}: ${String(error)}`)
      },
      onStart: (worker: Worker, environment: Environment) => {
        this.#environments.set(worker, environment)
      },
    }
    this.relays = new Pool(
      {
        ...common,
        role: 'relay',
        timeout: TIMES.relayTimeout,
        start: (environment) => relayHandler(environment, this.table, settings),
      },
      this.workers,
      this.services,
    )
    this.sweepers = new Pool(
      {
        ...common,
        role: 'sweeper',
        timeout: TIMES.sweeperTimeout,
        start: (environment) => sweeperHandler(environment, this.table, settings),
      },
      this.workers,
      this.services,
    )
    this.redrives = new Pool(
      {
        ...common,
        role: 'redrive',
        timeout: TIMES.redriveTimeout,
        start: (environment) => redriveHandler(environment, this.table),
      },
      this.workers,
      this.services,
    )
  }

  /** Waits until every worker is blocked on a call or has finished. */
  async untilBlocked(): Promise<void> {
    // Between two calls a worker only runs microtasks, and those finish before the next turn of the event loop.
    await setImmediate()
  }

  /** Invokes a relay with the shard's next batch. */
  deliver(
    shard: StreamShard,
    size: number,
    isCold: boolean,
    maxAge: number = TIMES.maxRecordAge,
  ): Batch | undefined {
    const gaveUp = (event: EventRecord): void => {
      event.hasLeftRelay = true
      this.observer.count('discarded by the mapping')
    }
    const batch = shard.take({ size, now: this.now, maxAge, gaveUp })
    if (batch === undefined) return undefined
    this.relays.invoke(
      { Records: batch.records.map(({ record }) => record) },
      {
        isCold,
        onEnd: (response) => {
          if (response === undefined) shard.failed(batch, gaveUp)
          else shard.responded(batch, response.value.batchItemFailures[0]?.itemIdentifier)
        },
      },
    )
    return batch
  }

  sweep(isCold: boolean): void {
    this.sweepers.invoke(undefined, { isCold, onEnd: () => undefined })
  }

  /** Invokes the redrive function with the next messages. Returns false if there are none. */
  consume(limit: number, isCold: boolean): boolean {
    const event = this.queues.receive(limit)
    if (event === undefined) return false
    const all = event.Records.map(({ messageId }) => messageId)
    const worker = this.redrives.invoke(event, {
      isCold,
      onEnd: (response) =>
        this.queues.received(
          event,
          response === undefined
            ? all
            : response.value.batchItemFailures.map(({ itemIdentifier }) => itemIdentifier),
        ),
    })
    for (const { body } of event.Records) {
      const { row, diedAt } = readNotice(body)
      worker.messages.add(deathId(row.sortKey, diedAt))
    }
    return true
  }

  /** Runs a waiting call and resumes its caller, unless the call kills it. Returns the fault that was applied. */
  async release(call: PendingCall, fault: Fault, failureBits: number): Promise<string> {
    if (call.wakesAt !== undefined) this.now = Math.max(this.now, call.wakesAt)
    if (call.crashesCaller()) {
      this.calls.drop(call)
      this.workers.kill(call.worker)
      return 'crashesSender'
    }
    const isTooOld = !this.bus.exists && call.canFail && this.now - call.since > REQUEST_TIMEOUT
    const kind = isTooOld && fault === 'none' ? 'lost' : fault
    await call.release(call.canFail ? kind : 'none', failureBits)
    await this.untilBlocked()
    return call.canFail ? kind : 'none'
  }

  /** Advances the clock. A worker that times out is killed, or sometimes abandoned while it keeps running. */
  advanceTime(milliseconds: number, choose?: Chooser): void {
    this.now += milliseconds
    for (const worker of [...this.workers.running]) {
      if (this.now < worker.deadline || worker.isOver) continue
      if (choose?.oneIn(2) === true) {
        this.observer.count('stalled')
        this.workers.abandon(worker)
      } else this.workers.kill(worker)
    }
  }

  /** Repairs every service and every event. */
  endFaults(): void {
    this.#poisonRate = 0
    this.bus.outage = 'none'
    this.bus.exists = true
    this.bus.poison.clear()
    this.queues.isDown = false
    this.mapping.state = 'Enabled'
    this.table.stopLagging()
  }

  /** A transaction committed. Its unscheduled rows enter the stream together, but in random order. */
  #committed(rows: readonly Item[]): void {
    const events = this.observer.committed(rows)
    for (const { id } of events)
      if (seeded.next() * 100 < this.#poisonRate)
        this.bus.poison.set(id, POISONS[Math.floor(seeded.next() * POISONS.length)] ?? 'malformed')
    for (const event of shuffled(events.filter(({ hasLeftRelay }) => !hasLeftRelay))) {
      this.#written += 1
      this.shardOf(event).append({
        event,
        record: streamRecord(event.committedRow, String(this.#written)),
        at: this.now,
      })
    }
  }

  shardOf({ aggregate }: EventRecord): StreamShard {
    const shard = this.shards[aggregate.charCodeAt(0) % SHARDS]
    if (shard === undefined) throw new TypeError('The aggregate has no stream shard')
    return shard
  }

  /** The grace period is short once this environment has seen the mapping disabled for a whole relay timeout. */
  #graceOf(worker: Worker): number {
    const since = this.#environments.get(worker)?.disabledSince
    const isStopped = since !== undefined && this.now - since > TIMES.relayTimeout
    return isStopped ? TIMES.shortGrace : TIMES.grace
  }
}

function shuffled<T>(list: readonly T[]): T[] {
  const rest = [...list]
  const result: T[] = []
  while (rest.length > 0) result.push(...rest.splice(Math.floor(seeded.next() * rest.length), 1))
  return result
}
