import type { LocalCloud, ResourceChange } from 'serverless-outbox/local'
import { MINUTE } from '../../../local/cloud/time/clock.js'
import { Operator } from '../../../scripts/demo/operator.js'
import { WriterClients } from '../clients.js'
import { Load } from '../load.js'
import type { ChaosOptions } from '../options.js'
import { byConsumer, CONSUMERS, type ConsumerName, type PlannedWrite } from '../protocol.js'
import type { ChaosCloud } from '../stack.js'
import { type Notification, readAlarms, ringingAlarms } from './alarms.js'
import {
  type ChangesReport,
  isOverdue,
  Judge,
  LONGEST_PROMISE_MINUTES,
  PROMISES,
  type Waiting,
} from './checks.js'
import { addShapedConsumers, FIRST_SHAPES, newlyConnected, type Shapes } from './consumers.js'
import { OnCall } from './on-call.js'
import { type Deployment, planRounds, type Round } from './plan.js'
import { Saboteur } from './saboteur.js'
import { Tracker } from './tracker.js'

/** The goal is checked this often. Minutes. */
const STEP = 10
/** While nobody reacts, events are written at these minutes. */
const LOAD_AT = [0, 10, 40]
/** A round also writes twice before its deployment, and once during each of its two deployments. */
const WAVES_PER_ROUND = LOAD_AT.length + 4
/** How long the operator has until everything is handled and every alarm has ended. Minutes. */
const MAX_RECOVERY = 180
/** How long the operator gives a new rule or subscriber before they run `verify`. Minutes. */
const VERIFY_AFTER = 2

/** An event is written after each change to one of these, so that events meet every state in between. */
const ROUTING = /Rule|Subscriber|EventSourceMapping|QueuePolicy|Function$/

type Log = (line: string) => void

/**
 * The third part of a chaos run. In each round it deploys careless changes and switches things off under load. Nobody
 * reacts for over an hour, and then an operator follows the alarms and `doctor`. It ends with a healthy hour.
 */
export class ChangesRun {
  readonly #chaos: ChaosCloud
  readonly #cloud: LocalCloud
  readonly #options: ChaosOptions
  readonly #log: Log
  readonly #rounds: readonly Round[]
  readonly #judge = new Judge()
  readonly #console: Operator
  readonly #tracker: Tracker
  readonly #onCall: OnCall
  readonly #saboteur: Saboteur
  readonly #clients: WriterClients
  readonly #load: Load
  #shapes = FIRST_SHAPES
  #wavesLeft: number
  #deployments = 0
  #switchOffs = 0

  constructor(chaos: ChaosCloud, options: ChaosOptions, log: Log) {
    const { cloud, outputs } = chaos
    this.#chaos = chaos
    this.#cloud = cloud
    this.#options = options
    this.#log = log
    this.#rounds = planRounds(options)
    this.#wavesLeft = this.#rounds.length * WAVES_PER_ROUND + 1
    this.#console = new Operator(cloud, outputs)
    this.#tracker = new Tracker(cloud, (queueUrl) => this.#console.depth(queueUrl))
    this.#tracker.deployed(this.#shapes)
    this.#onCall = new OnCall(cloud, {
      consumerNamed: (name) => this.#consumerNamed(name),
      idOf: (consumer) => this.#shapes[consumer].id ?? consumer,
      heirOf: (resource) => {
        const owner = this.#tracker.ownerOf(resource)
        return owner && this.#nameOf(owner)
      },
      repairDependency: (consumer) => this.#saboteur.repair(consumer),
      log,
    })
    this.#saboteur = new Saboteur(cloud)
    this.#clients = new WriterClients(cloud)
    this.#load = new Load(options.seed, options.events)
  }

  async run(): Promise<ChangesReport> {
    const began = { real: Date.now(), virtual: this.#cloud.clock.now() }
    try {
      for (const [place, round] of this.#rounds.entries()) {
        const incidents = [...round.incidents].map(([consumer, { name }]) => `${consumer}: ${name}`)
        if (round.isDeliveryPaused) incidents.push('delivery: paused')
        this.#log(`changes, round ${place + 1} of ${this.#rounds.length}. ${incidents.join(', ')}`)
        await this.#round(round)
      }
      await this.#healthyHour()
      await this.#onCall.examine()
      const ending = {
        committed: this.#tracker.committed,
        deployments: this.#deployments,
        switchOffs: this.#switchOffs,
        fixes: this.#onCall.fixes,
        waiting: await this.#tracker.waiting(),
        effects: await this.#tracker.effects(),
        findings: this.#onCall.doctor?.problems ?? [],
      }
      const minutes = Math.round((this.#cloud.clock.now() - began.virtual) / MINUTE)
      const seconds = Math.round((Date.now() - began.real) / 1_000)
      this.#log(`The changes' part took ${seconds} s for ${minutes} min of the cloud's time`)
      return this.#judge.report(ending, this.#options.events)
    } finally {
      this.#console.close()
    }
  }

  async #round(round: Round): Promise<void> {
    const deployments = new Map<ConsumerName, Deployment>()
    for (const [consumer, incident] of round.incidents)
      if (incident.kind === 'deployment') deployments.set(consumer, incident)
    // The deployment also switches the layout of a consumer that it otherwise leaves alone, and that is then switched off.
    const switched = [...round.incidents.keys()].filter((name) => !deployments.has(name)).slice(0, 1)
    const changed = [...deployments.keys(), ...switched]
    const before = this.#shapes
    const shapesWith = (stays: (deployment: Deployment) => boolean): Shapes =>
      byConsumer((name) => {
        if (switched.includes(name)) return { ...before[name], isSwitched: !before[name].isSwitched }
        const deployment = deployments.get(name)
        return { ...before[name], ...(deployment && stays(deployment) && deployment.change(name)) }
      })

    await this.#fill(changed)
    await this.#deploy(shapesWith(() => true))
    for (const consumer of changed) this.#saboteur.repair(consumer)
    await this.#forget(round)
    const ringing = await ringingAlarms(this.#cloud)
    this.#blameBystanders(round, ringing, await this.#tracker.waiting())
    // Events that a consumer left behind can only be recovered once it exists again.
    if ([...deployments.values()].some(({ isUndone }) => isUndone))
      await this.#deploy(shapesWith(({ isUndone }) => !isUndone))
    else await this.#write()
    await this.#recover(ringing)
  }

  /** Gives the consumers something to lose: a letter in the bucket, one in the dead-letter queue, and failing events. */
  async #fill(consumers: readonly ConsumerName[]): Promise<void> {
    for (const name of consumers) this.#saboteur.rejectNext(name)
    await this.#write()
    await this.#saboteur.keepLetters()
    for (const name of consumers) this.#saboteur.rejectNext(name)
    await this.#saboteur.buildBacklog(consumers, async () => {
      await this.#write()
      await this.#cloud.clock.advance('2m')
    })
  }

  /** Deploys under load, and runs `doctor` and `verify` afterwards, as the manual says. */
  async #deploy(shapes: Shapes): Promise<void> {
    const writes = this.#nextWave()
    const writeOne = async ({ type }: ResourceChange): Promise<void> => {
      if (ROUTING.test(type) && writes.length > 0) await this.#write(writes.splice(0, 1))
    }
    const before = await this.#tracker.effects()
    const connected = newlyConnected(this.#shapes, shapes)
    const began = this.#time()
    this.#tracker.deploying(shapes)
    await this.#chaos.deploy(addShapedConsumers(shapes, this.#options.seed), writeOne)
    this.#shapes = shapes
    this.#deployments += 1
    this.#tracker.deployed(shapes)
    await this.#write(writes)
    this.#judge.deployed(before, await this.#tracker.effects())
    await this.#onCall.examine()
    await this.#check()
    if (connected.length > 0) await this.#cloud.clock.advance(VERIFY_AFTER * MINUTE)
    for (const consumer of connected) await this.#onCall.verify(this.#nameOf(consumer), began)
  }

  /** Switches things off, and lets the promised times run out. */
  async #forget({ incidents, isDeliveryPaused, extraMinutes }: Round): Promise<void> {
    for (const [consumer, incident] of incidents) {
      if (incident.kind !== 'switch-off') continue
      await this.#saboteur.switchOff(consumer, this.#shapes[consumer], incident)
      this.#switchOffs += 1
    }
    await this.#cloud.clock.advance('1m')
    for (let minute = 0; minute < LONGEST_PROMISE_MINUTES + extraMinutes; minute += STEP) {
      if (LOAD_AT.includes(minute)) await this.#write()
      if (minute === 0 && isDeliveryPaused) {
        await this.#saboteur.pauseDelivery()
        this.#switchOffs += 1
      }
      await this.#step()
    }
  }

  #blameBystanders(
    { incidents, isDeliveryPaused }: Round,
    ringing: readonly Notification[],
    waiting: readonly Waiting[],
  ): void {
    // An event in any other place has a trace, which the hourly check must find.
    const hasLoss = waiting.some(({ place }) => ['bus', 'undelivered queue', 'leftover'].includes(place.kind))
    const bystanders = ringing.filter(({ consumerName, section }) => {
      if (section === 'events-missing') return !hasLoss
      // The shared keeper's alarm names no consumer, and no incident stops that keeper.
      if (consumerName === undefined) return !isDeliveryPaused || section === 'keeper-failing'
      const consumer = this.#consumerNamed(consumerName)
      return consumer !== undefined && !incidents.has(consumer)
    })
    this.#judge.blame(bystanders, 'although nothing had happened there')
  }

  /** Ends when nothing waits and every alarm has ended, so that no alarm of this round can help the next one. */
  async #recover(notified: readonly Notification[]): Promise<void> {
    let ringing = notified
    for (let minute = 0; minute < MAX_RECOVERY; minute += STEP) {
      await this.#onCall.react(ringing)
      const waiting = await this.#step()
      ringing = await ringingAlarms(this.#cloud)
      if (waiting.length === 0 && ringing.length === 0) return
    }
    this.#judge.blame(ringing, `${MAX_RECOVERY} min after the operator began`)
  }

  /** An alarm that rings only for a minute also shows, because its state is then younger than the hour. */
  async #healthyHour(): Promise<void> {
    this.#log('changes, a healthy hour')
    const began = this.#cloud.clock.now()
    await this.#write()
    await this.#cloud.clock.advance('1h')
    const rang = (await readAlarms(this.#cloud)).filter(({ isRinging, since }) => isRinging || since > began)
    this.#judge.blame(rang, 'in a healthy hour')
  }

  async #step(): Promise<Waiting[]> {
    await this.#cloud.clock.advance(STEP * MINUTE)
    return this.#check()
  }

  async #check(): Promise<Waiting[]> {
    const waiting = await this.#tracker.waiting()
    const sections = waiting.filter(isOverdue).flatMap(({ place }) => PROMISES[place.kind].sections)
    const ringing = await ringingAlarms(this.#cloud, [...new Set(sections)])
    this.#judge.judge(waiting, { ringing, doctor: this.#onCall.doctor })
    return waiting
  }

  async #write(writes: readonly PlannedWrite[] = this.#nextWave()): Promise<void> {
    await this.#clients.write(writes)
    await this.#cloud.clock.advance('5s')
  }

  /** `hold` cannot wait for scheduled events, so the load's reminders are sent without a delay. */
  #nextWave(): PlannedWrite[] {
    const events = Math.ceil((this.#options.events - this.#tracker.committed) / this.#wavesLeft)
    this.#wavesLeft -= 1
    return this.#load.take(events).map((write) => ({ ...write, dueInSeconds: undefined }))
  }

  #time(): string {
    return new Date(this.#cloud.clock.now()).toISOString()
  }

  #consumerNamed(consumerName: string | undefined): ConsumerName | undefined {
    return CONSUMERS.find((consumer) => this.#nameOf(consumer) === consumerName)
  }

  #nameOf(consumer: ConsumerName): string {
    return this.#shapes[consumer].consumerName ?? consumer
  }
}
