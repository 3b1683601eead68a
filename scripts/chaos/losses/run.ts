import { DynamoDBClient, paginateScan } from '@aws-sdk/client-dynamodb'
import { LambdaClient, UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { PurgeQueueCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'
import type { Verification } from '../../../cli/commands/verify/verification.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { Operator } from '../../demo/operator.js'
import { WriterClients } from '../clients.js'
import { setConnected } from '../connection.js'
import { answerHandler, effectsOf, pathsOf, totalOf } from '../consumers.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { runOutbox } from '../run-outbox.js'
import { type ChaosCloud, FUNCTIONS } from '../stack.js'
import { type Deliveries, LossChecks, type LossesReport } from './checks.js'
import { addRelease, REMINDED } from './consumers.js'

/** Three under healthy load, one while `verify` looks at that, and two for each of the three losses. */
const WAVES = 10
const FAILING_SHARE = 0.15
const DUPLICATE_SHARE = 0.2
const MAX_WAIT_MINUTES = 60

const NOTHING: Deliveries = byConsumer(() => [])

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
  readonly #clients: WriterClients
  readonly #console: Operator
  readonly #checks = new LossChecks()
  readonly #owed = byConsumer((): string[] => [])
  #wavesLeft = WAVES
  #answer: (eventId: string) => Answer = () => 'ok'

  constructor(chaos: ChaosCloud, { seed, events }: ChaosOptions, log: Log) {
    this.#chaos = chaos
    this.#cloud = chaos.cloud
    this.#events = events
    this.#log = log
    this.#random = seededRandom(seed)
    this.#load = new Load(seed, events)
    this.#clients = new WriterClients(chaos.cloud)
    this.#console = new Operator(chaos.cloud, chaos.outputs)
  }

  async run(): Promise<LossesReport> {
    const cloud = this.#cloud
    const began = Date.now()
    for (const name of CONSUMERS)
      cloud.intercept(answerHandler(cloud.logicalId(pathsOf(name).handler), (id) => this.#answer(id)))
    cloud.faults.inject({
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
      await this.#checkTheEnd()
    } finally {
      this.#console.close()
    }
    this.#log(`The losses' part took ${Math.round((Date.now() - began) / 1_000)} s`)
    return this.#checks
  }

  /** Much is late, but nothing is lost: events keep failing, others wait behind them, and one consumer is paused. */
  async #healthyLoad(): Promise<void> {
    this.#log('losses, healthy load with retries, held events and a backlog')
    const answers = new Map<string, Answer>()
    this.#answer = (eventId) => {
      if (!answers.has(eventId))
        answers.set(eventId, answers.size === 0 || this.#random() < FAILING_SHARE ? 'fail' : 'ok')
      return answers.get(eventId) ?? 'ok'
    }
    await this.#setReading(['Standard'], false)
    for (let wave = 0; wave < 3; wave += 1) await this.#wave('Booked')
    await this.#cloud.clock.advance('1m')
    let left = this.#nextWaveSize()
    const writeOne = async (): Promise<unknown> => left-- > 0 && this.#write('Booked', 1)
    const { consumers } = await this.#verify('Under healthy load', NOTHING, writeOne)
    for (const { counts } of consumers) this.#checks.result.waiting += counts.held + counts.unknown
    this.#answer = () => 'ok'
    await this.#setReading(['Standard'], true)
    await this.#drain(CONSUMERS)
  }

  /** Every consumer loses one wave, and gets the next. */
  async #cut(purged: readonly ConsumerName[], switchedOff: readonly ConsumerName[]): Promise<Deliveries> {
    const cloud = this.#cloud
    this.#log(
      `losses, purged: ${purged.join(', ') || 'none'}; switched off: ${switchedOff.join(', ') || 'none'}`,
    )
    await this.#setReading(purged, false)
    for (const name of switchedOff) await setConnected(cloud, name, false)
    await cloud.clock.advance('1m')
    const lost = await this.#wave('Booked')
    const sqs = new SQSClient(cloud.clientConfig)
    await Promise.all(
      purged.map((name) =>
        sqs.send(new PurgeQueueCommand({ QueueUrl: cloud.physicalId(pathsOf(name).queue) })),
      ),
    ).finally(() => sqs.destroy())
    await this.#setReading(purged, true)
    for (const name of switchedOff) await setConnected(cloud, name, true, 'LATEST')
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
    await this.#drain(CONSUMERS.filter((name) => name !== 'Hold'))
    await this.#cloud.clock.advance('4m')
    await this.#verify(when, lost)
    const { code, lines } = await runOutbox(this.#cloud, 'verify --resend --yes')
    if (code !== 0) this.#checks.problems.push(`${when}, the resend exited with ${code}: ${lines.at(-1)}`)
    await this.#drain(CONSUMERS)
  }

  async #checkTheEnd(): Promise<void> {
    const [cloud, checks] = [this.#cloud, this.#checks]
    const { complete } = await this.#verify('At the end', NOTHING)
    if (!complete) checks.problems.push('At the end, verify was not complete')
    for (const name of CONSUMERS) checks.tookEffect(name, this.#owed[name], await effectsOf(cloud, name))
    checks.totalled(await totalOf(cloud, 'Standard'), this.#owed.Standard.length)
    checks.result.conflicts = cloud.faults.applied().filter(({ kind }) => kind === 'conflict').length
  }

  async #verify(when: string, lost: Deliveries, meanwhile?: () => Promise<unknown>): Promise<Verification> {
    const { code, lines } = await runOutbox(this.#cloud, 'verify --json', meanwhile)
    // Its notes come first.
    const verification: Verification = JSON.parse(
      lines.slice(lines.findIndex((line) => line.startsWith('{'))).join('\n'),
    )
    this.#checks.verified(when, lost, code, verification)
    return verification
  }

  async #drain(consumers: readonly ConsumerName[]): Promise<void> {
    const queues = consumers.map((name) => this.#cloud.physicalId(pathsOf(name).queue))
    await this.#until('The queues did not drain', async () => {
      const depths = await Promise.all(queues.map((url) => this.#console.depth(url)))
      return depths.every((depth) => depth === 0)
    })
  }

  async #until(problem: string, isDone: () => Promise<boolean>): Promise<void> {
    for (let minute = 0; minute < MAX_WAIT_MINUTES; minute += 1) {
      await this.#cloud.clock.advance('1m')
      if (await isDone()) return
    }
    this.#checks.problems.push(`${problem} in ${MAX_WAIT_MINUTES} min`)
  }

  async #setReading(consumers: readonly ConsumerName[], Enabled: boolean): Promise<void> {
    const lambda = new LambdaClient(this.#cloud.clientConfig)
    const mappings = consumers.map((name) => this.#cloud.physicalId(pathsOf(name).mapping))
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
    await this.#until('The events were not published', () => isAllPublished(this.#chaos))
    return eventIds
  }

  /** Returns the events' IDs. A transaction has only one reminder, which a sweep publishes. */
  async #write(type: 'Booked' | 'Reminder', events: number): Promise<string[]> {
    const { answers } = this.#clients
    const before = answers.size
    const isReminder = type === 'Reminder'
    const writes = isReminder
      ? Array.from({ length: events }, () => this.#load.take(1)).flat()
      : this.#load.take(events)
    await this.#clients.write(writes.map((write) => ({ ...write, dueInSeconds: isReminder ? 0 : undefined })))
    const eventIds = [...answers.values()].slice(before).flatMap(([first = []]) => first)
    for (const name of isReminder ? REMINDED : CONSUMERS) this.#owed[name].push(...eventIds)
    this.#checks.result.committed += eventIds.length
    return eventIds
  }
}

async function isAllPublished({ cloud, outputs: { TableName } }: ChaosCloud): Promise<boolean> {
  const client = new DynamoDBClient(cloud.clientConfig)
  try {
    for await (const { Items = [] } of paginateScan({ client }, { TableName, ConsistentRead: true }))
      if (Items.some((item) => item['obStatus']?.S === 'PENDING')) return false
    return true
  } finally {
    client.destroy()
  }
}
