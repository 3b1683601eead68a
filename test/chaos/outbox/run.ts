import { Ledger } from 'serverless-outbox/local'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { Operator } from '../../../scripts/demo/operator.js'
import { WriterClients } from '../clients.js'
import { FailingEntries, Outage } from '../faults.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import { eventIdOfNotice } from '../parse-calls.js'
import type { BrokenRow } from '../protocol.js'
import type { ChaosCloud } from '../stack.js'
import { FUNCTIONS, LEDGER_QUEUE } from '../stack.js'
import { CallRecorder } from './call-recorder.js'
import { checkOutbox, type OutboxReport } from './checks.js'
import { Killer } from './killer.js'
import type { Plan } from './plan.js'

/** Mixed into the seed, so that the pauses have their own random sequence. */
const SEED_SALT = 0x9a5e
const MIN_PAUSE_SECONDS = 15
const MAX_PAUSE_SECONDS = 90

/** The share of calls that each fault affects. These faults are active during the whole run. */
const PARTIAL_SHARE = 0.05
const LOST_ANSWER_SHARE = 0.01
const LOST_COMMIT_ANSWER_SHARE = 0.05
const THROTTLED_MARK_SHARE = 0.01

/** How long to wait for missing events, in simulated time. This is several times the outbox's longest wait. */
const MAX_WAIT_MINUTES = 240
/** How often to scan the table while events are missing, because they may never arrive. Minutes. */
const SCAN_EVERY_MINUTES = 5

const POISON_EVENTS = 2

/** The most unscheduled sweeps in a row. */
const MAX_SWEEPS = 20
/** Extra sweeps run only while the sweeper has more kills pending than this. */
const MAX_PENDING_KILLS = 3

type Log = (line: string) => void

/**
 * The first part of a chaos run, from the commit to the bus. It writes events in waves with pauses in between, then
 * advances the clock until no work is left.
 */
export class OutboxRun {
  readonly #chaos: ChaosCloud
  readonly #plan: Plan
  readonly #options: ChaosOptions
  readonly #log: Log
  readonly #ledger: Ledger
  readonly #recorder: CallRecorder
  readonly #killer: Killer
  readonly #failing: FailingEntries
  readonly #outage: Outage
  readonly #clients: WriterClients
  readonly #operator: Operator
  readonly #load: Load
  #broken: readonly BrokenRow[] = []
  #isRepaired = false

  constructor(chaos: ChaosCloud, plan: Plan, options: ChaosOptions, log: Log) {
    const { cloud, outputs } = chaos
    this.#chaos = chaos
    this.#plan = plan
    this.#options = options
    this.#log = log
    this.#ledger = new Ledger(cloud, LEDGER_QUEUE)
    this.#killer = new Killer(cloud, ({ victim, when }, call) => {
      this.#recorder.killed(call)
      log(`  the ${victim} dies ${when} its ${call.operation}`)
    })
    // Interceptors are added outermost first. The recorder must see what took effect before the caller was killed.
    cloud.intercept(this.#killer.interceptor)
    this.#recorder = new CallRecorder(cloud, {
      workers: [FUNCTIONS.relay, FUNCTIONS.sweeper].map((path) => cloud.logicalId(path)),
      deadLetterQueueUrl: outputs.DeadLetterQueueUrl,
    })
    this.#failing = new FailingEntries(() => cloud.clock.now())
    cloud.intercept(this.#failing.interceptor)
    this.#outage = new Outage(cloud.clock)
    cloud.intercept(this.#outage.interceptor)
    this.#clients = new WriterClients(cloud)
    this.#operator = new Operator(cloud, outputs)
    this.#load = new Load(options.seed, options.events)
  }

  async run(): Promise<OutboxReport> {
    const { cloud } = this.#chaos
    const began = { real: Date.now(), virtual: cloud.clock.now() }
    this.#injectFaults()
    await this.#writeAll()
    await this.#waitUntilDone()
    const { committed, notices, invocations } = this.#recorder
    const remaining = await this.#operator.emptyDeadLetterQueue()
    this.#operator.close()
    const minutes = Math.round((cloud.clock.now() - began.virtual) / 60_000)
    this.#log(`${minutes} min of the cloud's time took ${Math.round((Date.now() - began.real) / 1_000)} s`)
    return checkOutbox(
      {
        committed,
        arrivals: this.#ledger.arrivals(),
        notices: new Map([...notices].map(([eventId, { at }]) => [eventId, at])),
        inDeadLetterQueue: new Set(remaining.flatMap((body) => eventIdOfNotice(body) ?? [])),
        invocations,
        kills: this.#killer.hits,
        answers: this.#clients.answers,
        repeats: this.#clients.repeats,
      },
      this.#options,
    )
  }

  #injectFaults(): void {
    const { faults } = this.#chaos.cloud
    const putEvents = { service: 'events', operation: 'PutEvents' }
    const marks = { service: 'dynamodb', operation: 'BatchExecuteStatement' }
    faults.inject({ ...putEvents, kind: 'partial', share: PARTIAL_SHARE })
    faults.inject({ ...putEvents, kind: 'lost-answer', share: LOST_ANSWER_SHARE })
    faults.inject({ ...marks, kind: 'throttle', share: THROTTLED_MARK_SHARE })
    const commits = { service: 'dynamodb', operation: 'TransactWriteItems', caller: FUNCTIONS.writer }
    faults.inject({ ...commits, kind: 'lost-answer', share: LOST_COMMIT_ANSWER_SHARE })
  }

  async #writeAll(): Promise<void> {
    const { waves, outage } = this.#plan
    const { clock } = this.#chaos.cloud
    const random = seededRandom(this.#options.seed ^ SEED_SALT)
    for (let wave = 0; wave < waves; wave += 1) {
      if (wave === outage.wave) {
        this.#outage.begin(outage.kind, outage.minutes)
        this.#log(`EventBridge is down for ${outage.minutes} min (${outage.kind})`)
      }
      this.#killer.schedule(this.#killsOf(wave))
      await this.#writeWave(wave)
      const seconds = MIN_PAUSE_SECONDS + random() * (MAX_PAUSE_SECONDS - MIN_PAUSE_SECONDS)
      await clock.advance(`${Math.round(seconds)}s`)
      this.#killer.endRound()
      // The schedule alone would be too slow for many kills.
      await this.#runExtraSweeps(MAX_PENDING_KILLS)
      if (wave >= this.#plan.repair) await this.#repair()
      this.#logProgress(`wave ${wave + 1} of ${waves}`)
    }
  }

  #killsOf(wave: number): Plan['kills'] {
    const { kills, waves } = this.#plan
    const until = (waveEnd: number): number => Math.ceil((kills.length * waveEnd) / waves)
    return kills.slice(until(wave), until(wave + 1))
  }

  async #writeWave(wave: number): Promise<void> {
    const { waves, poison, writerCrashes } = this.#plan
    if (wave === poison.broken) this.#broken = await this.#clients.write([this.#load.poison('broken')])
    if (wave === poison.refused) await this.#clients.write([this.#load.poison('refused')])
    const crash = writerCrashes.get(wave)
    const cancel = crash === undefined ? undefined : this.#clients.crash(crash)
    await this.#clients.write(this.#load.take(Math.ceil(this.#remaining / (waves - wave))))
    cancel?.()
  }

  /** Once both poison events have a dead-letter notice, fixes the causes and redrives them. */
  async #repair(): Promise<void> {
    const { notices } = this.#recorder
    if (this.#isRepaired || notices.size < POISON_EVENTS) return
    this.#isRepaired = true
    for (const row of this.#broken) {
      await this.#operator.repair(row.key, row.detail)
      this.#recorder.repaired(row.key.sk, row.detail)
    }
    this.#failing.repair()
    this.#killer.schedule(this.#plan.redriveKills)
    await this.#operator.redriveAll()
    this.#log('The causes are repaired, the dead letters are redriven')
  }

  async #waitUntilDone(): Promise<void> {
    const { clock } = this.#chaos.cloud
    for (let minute = 1; minute <= MAX_WAIT_MINUTES; minute += 1) {
      await clock.advance('1m')
      this.#killer.endRound()
      await this.#repair()
      if (await this.#isDone(minute)) return
      await this.#keepBusy()
      if (minute % SCAN_EVERY_MINUTES === 0) this.#logProgress('waiting for the rest')
    }
    this.#log(`Given up after ${MAX_WAIT_MINUTES} min of the cloud's time`)
  }

  /** True when no kills, repairs, pending rows or redrives are left. */
  async #isDone(minute: number): Promise<boolean> {
    if (this.#killer.left > 0 || !this.#isRepaired) return false
    if (this.#missing > 0 && minute % SCAN_EVERY_MINUTES !== 0) return false
    return !(await this.#operator.hasPendingRow()) && !(await this.#operator.isRedriving())
  }

  /** Creates work for the functions, because the remaining kills need calls to hit. */
  async #keepBusy(): Promise<void> {
    // The relay has work only while there are new events.
    if (this.#missing === 0) this.#killer.reassign('relay', 'sweeper')
    await this.#runExtraSweeps(0)
    if (this.#killer.leftOf('redrive') === 0) return
    // Sends each notice again, like an operator who is not sure that the redrive worked.
    for (const { body } of this.#recorder.notices.values()) await this.#operator.redrive(body)
  }

  /** Invokes the sweeper outside its schedule, until at most `left` of its kills remain. */
  async #runExtraSweeps(left: number): Promise<void> {
    for (let sweeps = 0; sweeps < MAX_SWEEPS && this.#killer.leftOf('sweeper') > left; sweeps += 1) {
      await this.#chaos.cloud.invoke(FUNCTIONS.sweeper, {})
      this.#killer.endRound('sweeper')
    }
  }

  get #remaining(): number {
    return this.#options.events - this.#recorder.committed.size
  }

  get #missing(): number {
    let missing = 0
    for (const eventId of this.#recorder.committed.keys())
      if (this.#ledger.arrivalsOf(eventId).length === 0) missing += 1
    return missing
  }

  #logProgress(what: string): void {
    const { committed } = this.#recorder
    const { events, kills } = this.#options
    const arrived = committed.size - this.#missing
    this.#log(
      `${what}: ${committed.size} of ${events} committed, ${arrived} arrived, ${this.#killer.hits} of ${kills} kills`,
    )
  }
}
