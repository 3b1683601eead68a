import type { LocalCloud } from 'serverless-outbox/local'
import { KEEPER_INTERVAL } from '../../../lib/cdk/schedule.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { Operator, runCommand } from '../../demo/operator.js'
import { Writers } from '../clients.js'
import { FailingEntries } from '../faults.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import type { CommittedEvent } from '../outbox/checks.js'
import { committedEvents } from '../parse-calls.js'
import { CONSUMERS, type ConsumerName, forEachConsumer } from '../protocol.js'
import type { ChaosCloud } from '../stack.js'
import { FUNCTIONS } from '../stack.js'
import { type ConsumerObservations, type HandlersVerdict, judgeHandlers, workLeft } from './checks.js'
import { WatchedConsumer } from './consumer-recorder.js'
import { pathsOf } from './consumers.js'
import { Dependency } from './dependency.js'

/** Mixed into the seed, so that this part of the run has its own random sequence. */
const STREAM = 0x4a2d

/** The load comes in two nights. Between them, the dead letters get old enough for the keeper to move them. */
const NIGHTS = 2
const BETWEEN_NIGHTS = '8d'
const EVENTS_PER_WAVE = 25
const FEWEST_WAVES_PER_NIGHT = 2
const MOST_WAVES_PER_NIGHT = 15
const REDRIVE_EVERY_WAVES = 4

/** A function is killed at one of its first calls in an invocation. */
const LATEST_KILLED_CALL = 5
const FAULT_SHARE = 0.03

/** A crash loop takes dozens of cold starts, which would be most of a shorter run. */
const FEWEST_EVENTS_FOR_A_CRASH_LOOP = 40

type Say = (line: string) => void

/** Sends events to four consumers whose handlers fail, hang and are killed, while dead letters are moved and redriven. */
export class HandlerRun {
  readonly #cloud: LocalCloud
  readonly #options: ChaosOptions
  readonly #say: Say
  readonly #random: () => number
  readonly #committed = new Map<string, CommittedEvent>()
  readonly #dependencies: Record<ConsumerName, Dependency>
  readonly #watched: Record<ConsumerName, WatchedConsumer>
  readonly #writers: Writers
  readonly #operator: Operator
  readonly #load: Load
  /** One line for each time that the queues did not empty. */
  readonly #stuck: string[] = []

  constructor({ cloud, outputs }: ChaosCloud, options: ChaosOptions, say: Say) {
    this.#cloud = cloud
    this.#options = options
    this.#say = say
    this.#random = seededRandom(options.seed ^ STREAM)
    const picked = this.#pick(CONSUMERS)
    const looping = options.events < FEWEST_EVENTS_FOR_A_CRASH_LOOP ? undefined : picked
    this.#dependencies = forEachConsumer((name) => {
      const random = seededRandom(this.#below(2 ** 32))
      return new Dependency(cloud.logicalId(pathsOf(name).handler), random, name === looping)
    })
    for (const name of CONSUMERS) cloud.intercept(this.#dependencies[name].interceptor)
    // Stubborn events arrive minutes after the later events of their aggregate.
    cloud.intercept(new FailingEntries(cloud.clock.now).interceptor)
    cloud.listen({
      onCall: ({ operation, input, errorCode }) => {
        if (operation === 'TransactWriteItems' && errorCode === undefined)
          for (const [eventId, event] of committedEvents(input)) this.#committed.set(eventId, event)
      },
    })
    this.#watched = forEachConsumer((name) => new WatchedConsumer(cloud, name))
    this.#writers = new Writers(cloud)
    this.#operator = new Operator(cloud, outputs)
    this.#load = new Load(options.seed, options.events)
  }

  async run(): Promise<HandlersVerdict> {
    const began = Date.now()
    try {
      this.#injectFaults()
      const perNight = Math.min(
        MOST_WAVES_PER_NIGHT,
        Math.max(FEWEST_WAVES_PER_NIGHT, Math.ceil(this.#options.events / NIGHTS / EVENTS_PER_WAVE)),
      )
      for (let wave = 0; wave < NIGHTS * perNight; wave += 1) {
        await this.#wave(wave, perNight)
        if ((wave + 1) % perNight === 0) await this.#endNight()
      }
      await this.#cleanUp()
      const observations: Partial<Record<ConsumerName, ConsumerObservations>> = {}
      for (const name of CONSUMERS)
        observations[name] = await this.#watched[name].observations(this.#operator, this.#dependencies[name])
      this.#say(`The handlers' part took ${Math.round((Date.now() - began) / 1_000)} s`)
      return judgeHandlers(
        this.#committed,
        observations as Record<ConsumerName, ConsumerObservations>,
        this.#options.events,
        this.#stuck,
      )
    } finally {
      this.#operator.close()
    }
  }

  #injectFaults(): void {
    const { faults } = this.#cloud
    const share = FAULT_SHARE
    faults.inject({ service: 'events', operation: 'PutEvents', kind: 'lost-answer', share })
    for (const name of CONSUMERS) {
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

  async #wave(wave: number, perNight: number): Promise<void> {
    const { events, kills } = this.#options
    const waves = NIGHTS * perNight
    const partOf = (total: number): number =>
      Math.ceil((total * (wave + 1)) / waves) - Math.ceil((total * wave) / waves)
    for (let kill = 0; kill < partOf(kills); kill += 1) this.#kill(pathsOf(this.#pick(CONSUMERS)).handler)
    // `hold` cannot wait for scheduled events, so the load's reminders are sent at once.
    const orders = this.#load.take(partOf(events)).map((order) => ({ ...order, dueInSeconds: undefined }))
    const place = wave % perNight
    const isRedriving = place % REDRIVE_EVERY_WAVES === 1 && wave > 1
    if (isRedriving) for (const name of CONSUMERS) this.#dependencies[name].repair()
    // The keepers are killed while they move the last night's dead letters. Their next run races the redrive.
    const isKeeperKilled = place === 0 && wave > 0
    await Promise.all([
      this.#writers.write(orders),
      isKeeperKilled || isRedriving ? this.#runKeepers(isKeeperKilled) : undefined,
      isRedriving ? this.#redrive() : undefined,
    ])
    // A killed keeper's messages stay hidden for five minutes.
    await this.#pass(isKeeperKilled ? 6 : 1 + this.#below(3))
    this.#say(
      `handlers, wave ${wave + 1} of ${waves}: ${this.#committed.size} of ${events} committed${isRedriving ? ', dead letters redriven' : ''}`,
    )
  }

  async #endNight(): Promise<void> {
    await this.#settle()
    // An earlier run may have missed old letters that were hidden. The real schedule would give it this next one.
    await this.#cloud.clock.advance(KEEPER_INTERVAL.toMilliseconds())
    await this.#runKeepers(false)
    await this.#cloud.clock.advance(BETWEEN_NIGHTS)
    this.#say('Eight days pass')
  }

  /** Ends the faults and redrives everything. What dies again must then outlast the dead-letter queue's 14 days. */
  async #cleanUp(): Promise<void> {
    this.#cloud.faults.clear()
    for (const name of CONSUMERS) this.#dependencies[name].calm()
    await this.#runKeepers(false)
    await this.#redrive()
    await this.#endNight()
    await this.#endNight()
  }

  /** Waits until no row is pending and no consumer has a message. The run fails if that takes too long. */
  async #settle(): Promise<void> {
    const left = await workLeft({
      pass: (minutes) => this.#pass(minutes),
      depth: (name) => this.#operator.depth(this.#cloud.physicalId(pathsOf(name).queue)),
      seesPendingRow: () => this.#operator.seesPendingRow(),
    })
    this.#stuck.push(...left)
  }

  async #pass(minutes: number): Promise<void> {
    await this.#cloud.clock.advance(`${minutes}m`)
    await this.#cloud.invoke(FUNCTIONS.sweeper, {})
    await this.#cloud.quiet()
  }

  async #runKeepers(areKilled: boolean): Promise<void> {
    await Promise.all(
      CONSUMERS.map(async (name) => {
        const { keeper } = pathsOf(name)
        const spare = areKilled ? this.#kill(keeper) : undefined
        await this.#cloud.invoke(keeper, {})
        spare?.()
      }),
    )
  }

  /** A command that races the keeper may not see every letter. It says so, and a later one redrives the rest. */
  async #redrive(): Promise<void> {
    await Promise.all(
      CONSUMERS.map(async (name) => {
        const args = ['redrive', '--consumer', name, '--all', '--yes', '--rate', '1000']
        const { code, lines } = await runCommand(this.#cloud, 'Chaos', args)
        if (code !== 0) this.#say(`  redrive of ${name}: ${lines.at(-1)}`)
      }),
    )
  }

  /** Returns a function that cancels the kill. */
  #kill(path: string): () => void {
    const call = 1 + this.#below(LATEST_KILLED_CALL)
    return this.#cloud.faults.crash(path, { call, when: this.#pick(['before', 'after'] as const) })
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit)
  }

  #pick<Value>(values: readonly [Value, ...Value[]]): Value {
    return values[this.#below(values.length)] ?? values[0]
  }
}
