import { LambdaClient, UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { PurgeQueueCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { setConnected } from '../connection.js'
import { effectsOf, totalOf } from '../consumers.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { type ChaosCloud, FUNCTIONS } from '../stack.js'
import { type Deliveries, LossChecks, type LossesReport, NOTHING } from './checks.js'
import { addRelease, locate, REMINDED } from './consumers.js'
import { Hours } from './hours.js'
import { LossesSystem } from './system.js'

/** Three under healthy load, one while `verify` looks at that, and two for each of the three losses. */
const WAVES = 10
const FAILING_SHARE = 0.15
const DUPLICATE_SHARE = 0.2

type Log = (line: string) => void

/**
 * The fourth part of a chaos run. It loses events on purpose, and knows which, because it wrote them while the way was
 * cut. Only `outbox verify --resend` brings them back.
 */
export class LossesRun {
  readonly #chaos: ChaosCloud
  readonly #cloud: LocalCloud
  readonly #events: number
  readonly #log: Log
  readonly #random: () => number
  readonly #load: Load
  readonly #checks = new LossChecks()
  readonly #system: LossesSystem
  #wavesLeft = WAVES

  constructor(chaos: ChaosCloud, { seed, events }: ChaosOptions, log: Log) {
    this.#chaos = chaos
    this.#cloud = chaos.cloud
    this.#events = events
    this.#log = log
    this.#random = seededRandom(seed)
    this.#load = new Load(seed, events)
    this.#system = new LossesSystem(chaos, this.#checks)
  }

  async run(): Promise<LossesReport> {
    const cloud = this.#cloud
    const began = Date.now()
    const endDuplicates = cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      kind: 'lost-answer',
      share: DUPLICATE_SHARE,
    })
    const some = CONSUMERS.filter(() => this.#random() < 0.5)
    const others = CONSUMERS.filter((name) => !some.includes(name))
    try {
      await cloud.clock.advance('1m')
      await this.#healthyLoad()
      await this.#repair('After the first purge and switch-off', await this.#cut(some, others))
      await this.#repair('After the second purge and switch-off', await this.#cut(others, some))
      await this.#repair('After the writer went first', await this.#deployWriterFirst())
      const { complete } = await this.#system.verify('After the repairs', NOTHING)
      if (!complete) this.#checks.problems.push('After the repairs, verify was not complete')
      // The hours have a timetable, and cannot wait for a sweep to mark a row.
      endDuplicates()
      await new Hours(this.#system, this.#log).run([some, others])
      await this.#checkTheEnd()
    } finally {
      this.#system.close()
    }
    this.#log(`The losses' part took ${Math.round((Date.now() - began) / 1_000)} s`)
    return this.#checks
  }

  /** Much is late, but nothing is lost: events keep failing, others wait behind them, and one consumer is paused. */
  async #healthyLoad(): Promise<void> {
    this.#log('losses, healthy load with retries, held events and a backlog')
    const answers = new Map<string, Answer>()
    this.#system.answer = (eventId) => {
      if (!answers.has(eventId))
        answers.set(eventId, answers.size === 0 || this.#random() < FAILING_SHARE ? 'fail' : 'ok')
      return answers.get(eventId) ?? 'ok'
    }
    await this.#setReading(['Standard'], false)
    for (let wave = 0; wave < 3; wave += 1) await this.#wave('Booked')
    await this.#cloud.clock.advance('1m')
    let left = this.#nextWaveSize()
    const writeOne = async (): Promise<unknown> => left-- > 0 && this.#write('Booked', 1)
    const { consumers } = await this.#system.verify('Under healthy load', NOTHING, { meanwhile: writeOne })
    for (const { counts } of consumers) this.#checks.result.waiting += counts.held + counts.unknown
    this.#system.answer = () => 'ok'
    await this.#setReading(['Standard'], true)
    await this.#system.drain(CONSUMERS)
  }

  /** Every consumer loses one wave, and gets the next. */
  async #cut(purged: readonly ConsumerName[], switchedOff: readonly ConsumerName[]): Promise<Deliveries> {
    const cloud = this.#cloud
    this.#log(
      `losses, purged: ${purged.join(', ') || 'none'}; switched off: ${switchedOff.join(', ') || 'none'}`,
    )
    await this.#setReading(purged, false)
    for (const name of switchedOff) await setConnected(cloud, locate(name), false)
    await cloud.clock.advance('1m')
    const lost = await this.#wave('Booked')
    const sqs = new SQSClient(cloud.clientConfig)
    await Promise.all(
      purged.map((name) =>
        sqs.send(new PurgeQueueCommand({ QueueUrl: cloud.physicalId(locate(name).queue) })),
      ),
    ).finally(() => sqs.destroy())
    await this.#setReading(purged, true)
    for (const name of switchedOff) await setConnected(cloud, locate(name), true, 'LATEST')
    await cloud.clock.advance('1m')
    await this.#wave('Booked')
    return byConsumer(() => lost)
  }

  async #deployWriterFirst(): Promise<Deliveries> {
    this.#log('losses, a release whose writer goes first')
    let lost: readonly string[] = []
    await this.#chaos.deploy(addRelease(2), async ({ logicalId }) => {
      if (logicalId !== this.#cloud.logicalId(FUNCTIONS.writer)) return
      lost = await this.#wave('Reminder')
    })
    await this.#cloud.clock.advance('1m')
    await this.#wave('Reminder')
    return byConsumer((name) => (REMINDED.includes(name) ? lost : []))
  }

  async #repair(when: string, lost: Deliveries): Promise<void> {
    // The queue of `Hold` cannot drain, because its events wait for the lost ones.
    await this.#system.drain(CONSUMERS.filter((name) => name !== 'Hold'))
    await this.#cloud.clock.advance('4m')
    await this.#system.verify(when, lost)
    await this.#system.resend(when)
    await this.#system.drain(CONSUMERS)
  }

  async #checkTheEnd(): Promise<void> {
    const [cloud, checks] = [this.#cloud, this.#checks]
    for (const name of CONSUMERS)
      checks.tookEffect(name, this.#system.owed[name], await effectsOf(cloud, name, locate(name)))
    checks.totalled(await totalOf(cloud, 'Standard'), this.#system.owed.Standard.length)
    checks.result.conflicts = cloud.faults.applied().filter(({ kind }) => kind === 'conflict').length
  }

  async #setReading(consumers: readonly ConsumerName[], Enabled: boolean): Promise<void> {
    const lambda = new LambdaClient(this.#cloud.clientConfig)
    const mappings = consumers.map((name) => this.#cloud.physicalId(locate(name).mapping))
    await Promise.all(
      mappings.map((UUID) => lambda.send(new UpdateEventSourceMappingCommand({ UUID, Enabled }))),
    ).finally(() => lambda.destroy())
  }

  #nextWaveSize(): number {
    return Math.ceil((this.#events - this.#checks.result.committed) / this.#wavesLeft--)
  }

  /** It waits for the rows, because a sweep whose heartbeat fails sends nothing, and an unmarked row is sent again. */
  async #wave(type: 'Booked' | 'Reminder'): Promise<string[]> {
    const eventIds = await this.#write(type, this.#nextWaveSize())
    await this.#system.awaitPublication()
    return eventIds
  }

  /** Returns the events' IDs. A transaction has only one reminder, which a sweep publishes. */
  async #write(type: 'Booked' | 'Reminder', events: number): Promise<string[]> {
    const isReminder = type === 'Reminder'
    const writes = isReminder
      ? Array.from({ length: events }, () => this.#load.take(1)).flat()
      : this.#load.take(events)
    const eventIds = await this.#system.write(
      writes.map((write) => ({ ...write, dueInSeconds: isReminder ? 0 : undefined })),
      isReminder ? REMINDED : CONSUMERS,
    )
    this.#checks.result.committed += eventIds.length
    return eventIds
  }
}
