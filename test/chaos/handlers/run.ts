import type { LocalCloud } from 'serverless-outbox/local'
import { KEEPER_INTERVAL } from '../../../lib/cdk/schedule.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { Operator, runCommand } from '../../../scripts/demo/operator.js'
import type { FakeProvider } from '../../patterns/fake-provider.js'
import { WriterClients } from '../clients.js'
import { pathsOf } from '../consumers.js'
import { FailingEntries } from '../faults.js'
import { readKeepers } from '../keepers.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import type { CommittedEvent } from '../outbox/checks.js'
import { committedEvents } from '../parse-calls.js'
import { byHandler, HANDLERS, type HandlerName, paid } from '../protocol.js'
import type { ChaosCloud } from '../stack.js'
import { FUNCTIONS } from '../stack.js'
import {
  type ConsumerObservations,
  checkHandlers,
  type HandlersReport,
  waitForEmptyQueues,
} from './checks.js'
import { ConsumerRecorder } from './consumer-recorder.js'
import { Dependency } from './dependency.js'

/** Mixed into the seed, so that this part of the run has its own random sequence. */
const SEED_SALT = 0x4a2d

/** The load comes in two periods. Between them, the dead letters get old enough for the keeper to move them. */
const PERIODS = 2
const BETWEEN_PERIODS = '8d'
const EVENTS_PER_WAVE = 25
const MIN_WAVES_PER_PERIOD = 2
const MAX_WAVES_PER_PERIOD = 15
const REDRIVE_EVERY_WAVES = 4

/** A function is killed at one of its first calls in an invocation. */
const MAX_KILLED_CALL = 5
const FAULT_SHARE = 0.03

/** A crash loop takes dozens of cold starts, which would be most of a shorter run. */
const MIN_EVENTS_FOR_A_CRASH_LOOP = 40

type Log = (line: string) => void

/**
 * The second part of a chaos run. It sends events to five consumers whose handlers fail, hang and are killed, while
 * dead letters are moved and redriven.
 */
export class HandlerRun {
  readonly #cloud: LocalCloud
  readonly #options: ChaosOptions
  readonly #log: Log
  readonly #random: () => number
  readonly #committed = new Map<string, CommittedEvent>()
  readonly #provider: FakeProvider
  /** The events of `Payments` that have reached the bus, by their IDs. */
  readonly #paid = new Map<string, { order: string; chargeId: string }>()
  readonly #dependencies: Record<HandlerName, Dependency>
  readonly #recorders: Record<HandlerName, ConsumerRecorder>
  readonly #clients: WriterClients
  readonly #operator: Operator
  readonly #load: Load
  /** One line for each time that the queues did not empty, or that the hourly check objected. */
  readonly #problems: string[] = []

  constructor({ cloud, outputs, provider }: ChaosCloud, options: ChaosOptions, log: Log) {
    this.#cloud = cloud
    this.#provider = provider
    this.#options = options
    this.#log = log
    this.#random = seededRandom(options.seed ^ SEED_SALT)
    const picked = this.#pick(HANDLERS)
    const looping = options.events < MIN_EVENTS_FOR_A_CRASH_LOOP ? undefined : picked
    this.#dependencies = byHandler((name) => {
      const random = seededRandom(this.#randomBelow(2 ** 32))
      return new Dependency(cloud.logicalId(pathsOf(name).handler), random, name === looping)
    })
    for (const name of HANDLERS) cloud.intercept(this.#dependencies[name].interceptor)
    // Stubborn events arrive minutes after the later events of their aggregate.
    cloud.intercept(new FailingEntries(cloud.clock.now).interceptor)
    const writer = cloud.logicalId(FUNCTIONS.writer)
    cloud.listen({
      onEvent: ({ envelope, detailText }) => {
        if (envelope['detail-type'] !== paid.type) return
        const { metadata, data } = JSON.parse(detailText)
        this.#paid.set(metadata.eventId, { order: metadata.aggregateId, chargeId: data.chargeId })
      },
      onCall: ({ operation, input, caller, errorCode }) => {
        if (operation === 'TransactWriteItems' && caller.name === writer && errorCode === undefined)
          for (const [eventId, event] of committedEvents(input)) this.#committed.set(eventId, event)
      },
    })
    this.#recorders = byHandler((name) => new ConsumerRecorder(cloud, name))
    this.#clients = new WriterClients(cloud)
    this.#operator = new Operator(cloud, outputs)
    this.#load = new Load(options.seed, options.events)
  }

  async run(): Promise<HandlersReport> {
    const began = Date.now()
    try {
      this.#injectFaults()
      const perPeriod = Math.min(
        MAX_WAVES_PER_PERIOD,
        Math.max(MIN_WAVES_PER_PERIOD, Math.ceil(this.#options.events / PERIODS / EVENTS_PER_WAVE)),
      )
      for (let wave = 0; wave < PERIODS * perPeriod; wave += 1) {
        await this.#wave(wave, perPeriod)
        if ((wave + 1) % perPeriod === 0) await this.#endPeriod()
      }
      await this.#cleanUp()
      const observations: Partial<Record<HandlerName, ConsumerObservations>> = {}
      for (const name of HANDLERS)
        observations[name] = await this.#recorders[name].observations(
          this.#operator,
          this.#dependencies[name],
        )
      this.#log(`The handlers' part took ${Math.round((Date.now() - began) / 1_000)} s`)
      const charges = this.#provider
        .effects('charges')
        .map(({ reference, id }) => ({ order: String(reference), chargeId: String(id) }))
      return checkHandlers(
        this.#committed,
        observations as Record<HandlerName, ConsumerObservations>,
        { charges, events: [...this.#paid.values()] },
        this.#options.events,
        this.#problems,
      )
    } finally {
      this.#operator.close()
    }
  }

  #injectFaults(): void {
    const { faults } = this.#cloud
    const share = FAULT_SHARE
    faults.inject({ service: 'events', operation: 'PutEvents', kind: 'lost-answer', share })
    for (const name of HANDLERS) {
      const { handler: caller, queue: resource } = pathsOf(name)
      for (const service of ['dynamodb', 'sqs'])
        for (const kind of ['lost-answer', 'server-error'] as const)
          faults.inject({ service, kind, caller, share })
      // Lambda then delivers messages that the handler has finished.
      faults.inject({
        service: 'sqs',
        operation: 'DeleteMessageBatch',
        kind: 'server-error',
        resource,
        share,
      })
    }
  }

  async #wave(wave: number, perPeriod: number): Promise<void> {
    const { events, kills } = this.#options
    const waves = PERIODS * perPeriod
    const partOf = (total: number): number =>
      Math.ceil((total * (wave + 1)) / waves) - Math.ceil((total * wave) / waves)
    for (let kill = 0; kill < partOf(kills); kill += 1) this.#kill(pathsOf(this.#pick(HANDLERS)).handler)
    // `hold` cannot wait for scheduled events, so the load's reminders are sent without a delay.
    const writes = this.#load.take(partOf(events)).map((write) => ({ ...write, dueInSeconds: undefined }))
    const place = wave % perPeriod
    const isRedriving = place % REDRIVE_EVERY_WAVES === 1 && wave > 1
    if (isRedriving) for (const name of HANDLERS) this.#dependencies[name].repair()
    // The keepers are killed while they move the previous period's dead letters. Their next run races the redrive.
    const isKeeperKilled = place === 0 && wave > 0
    await Promise.all([
      this.#clients.write(writes),
      isKeeperKilled || isRedriving ? this.#runKeepers(isKeeperKilled) : undefined,
      isRedriving ? this.#redrive() : undefined,
    ])
    // A killed keeper's messages stay hidden for five minutes.
    await this.#advance(isKeeperKilled ? 6 : 1 + this.#randomBelow(3))
    this.#log(
      `handlers, wave ${wave + 1} of ${waves}: ${this.#committed.size} of ${events} committed${isRedriving ? ', dead letters redriven' : ''}`,
    )
  }

  async #endPeriod(): Promise<void> {
    await this.#waitUntilIdle()
    // An earlier run may have missed old letters that were hidden. The real schedule would give it this next one.
    await this.#cloud.clock.advance(KEEPER_INTERVAL.toMilliseconds())
    await this.#runKeepers(false)
    await this.#runCheck()
    await this.#cloud.clock.advance(BETWEEN_PERIODS)
    this.#log('Eight days pass')
  }

  /** This part loses nothing, so any finding of the hourly check would be a false alarm. */
  async #runCheck(): Promise<void> {
    const cloud = this.#cloud
    const [result] = await Promise.all([cloud.invoke(FUNCTIONS.verifier, {}), cloud.clock.advance('3m')])
    const text = JSON.stringify(result)
    if (!text.includes('"missing":0,"completed":true'))
      this.#problems.push(`The hourly check would raise a false alarm: ${text}`)
  }

  /** Ends the faults and redrives everything. Events that die again must then outlast the dead-letter queue's 14 days. */
  async #cleanUp(): Promise<void> {
    this.#cloud.faults.clear()
    for (const name of HANDLERS) this.#dependencies[name].recover()
    await this.#runKeepers(false)
    await this.#redrive()
    await this.#endPeriod()
    await this.#endPeriod()
  }

  /** Waits until no row is pending and no consumer has a message. The run fails if that takes too long. */
  async #waitUntilIdle(): Promise<void> {
    const left = await waitForEmptyQueues({
      advance: (minutes) => this.#advance(minutes),
      depth: (name) => this.#operator.depth(this.#cloud.physicalId(pathsOf(name).queue)),
      hasPendingRow: () => this.#operator.hasPendingRow(),
    })
    this.#problems.push(...left)
  }

  async #advance(minutes: number): Promise<void> {
    await this.#cloud.clock.advance(`${minutes}m`)
    await this.#cloud.invoke(FUNCTIONS.sweeper, {})
    await this.#cloud.quiet()
  }

  async #runKeepers(areKilled: boolean): Promise<void> {
    await Promise.all(
      (await readKeepers(this.#cloud)).map(async ({ path, event }) => {
        // The shared keeper makes its first calls once for each consumer.
        const maxCall = MAX_KILLED_CALL * (event.consumers?.length ?? 1)
        const cancelKill = areKilled ? this.#kill(path, maxCall) : undefined
        await this.#cloud.invoke(path, event)
        cancelKill?.()
      }),
    )
  }

  /** A command that races the keeper may not see every letter. It says so, and a later one redrives the rest. */
  async #redrive(): Promise<void> {
    await Promise.all(
      HANDLERS.map(async (name) => {
        const args = ['redrive', '--consumer', name, '--all', '--include-old', '--yes', '--rate', '1000']
        const { code, lines } = await runCommand(this.#cloud, 'Chaos', args)
        if (code !== 0) this.#log(`  redrive of ${name}: ${lines.at(-1)}`)
      }),
    )
  }

  /** Returns a function that cancels the kill. */
  #kill(path: string, maxCall: number = MAX_KILLED_CALL): () => void {
    const call = 1 + this.#randomBelow(maxCall)
    return this.#cloud.faults.crash(path, { call, when: this.#pick(['before', 'after'] as const) })
  }

  #randomBelow(limit: number): number {
    return Math.floor(this.#random() * limit)
  }

  #pick<Value>(values: readonly [Value, ...Value[]]): Value {
    return values[this.#randomBelow(values.length)] ?? values[0]
  }
}
