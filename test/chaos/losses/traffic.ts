import { MINUTE } from '../../../local/cloud/time/clock.js'
import { setConnected } from '../connection.js'
import { type Answer, byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import type { Deliveries } from './checks.js'
import { locate } from './consumers.js'
import type { LossesSystem } from './system.js'

/** After five minutes of failures, an ordered consumer's loss would take the retry window to show. */
const INTERVAL_MS = 4 * MINUTE

/** How each consumer's handler answers the next try of one event. */
export type Behaviour = (consumer: string) => Answer

/** The consumers of a group lose the same event. */
export type Groups = readonly (readonly ConsumerName[])[]

/** Keeps every queue busy with few events: each one fails until the next has arrived. */
export class Traffic {
  readonly #system: LossesSystem
  readonly #consumers: string[] = [...CONSUMERS]
  readonly #behaviours = new Map<string, Behaviour>()
  /** A handler can get an event before the writer has returned its ID. */
  #ofCurrentWrite: Behaviour = () => 'ok'
  #arrived = 0
  #writtenAt = 0

  constructor(system: LossesSystem) {
    this.#system = system
    system.answer = (eventId, consumer) => (this.#behaviours.get(eventId) ?? this.#ofCurrentWrite)(consumer)
  }

  addConsumer(name: string): void {
    this.#system.steerHandler(name)
    this.#consumers.push(name)
  }

  /** Writes one extra event, and returns its ID. */
  async write(aggregateId: string, behaviour: Behaviour = () => 'ok'): Promise<string> {
    this.#ofCurrentWrite = behaviour
    const [eventId = ''] = await this.#system.write([{ aggregateId, events: 1, role: 'usual' }], CONSUMERS)
    this.#behaviours.set(eventId, behaviour)
    this.#system.checks.result.traffic += 1
    return eventId
  }

  /** Writes the next regular event, unless the last one is under a minute old. */
  async writeNext(): Promise<void> {
    const { clock } = this.#system.chaos.cloud
    if (clock.now() - this.#writtenAt < MINUTE) return
    this.#writtenAt = clock.now()
    const number = this.#arrived + 1
    await this.write(`traffic-${number}`, () => (this.#arrived > number ? 'ok' : 'fail'))
    await clock.quiet()
    this.#arrived = number
  }

  /** Reports a problem if a queue is empty before the next event is written. */
  async runUntil(time: number): Promise<void> {
    const { chaos, checks } = this.#system
    const { clock } = chaos.cloud
    while (clock.now() < time) {
      await this.writeNext()
      await clock.advance(Math.max(0, Math.min(time, this.#writtenAt + INTERVAL_MS) - clock.now()))
      for (const name of this.#consumers)
        if ((await this.#system.readDepth(name)) === 0)
          checks.problems.push(`The queue of ${name} was empty at ${new Date(clock.now()).toISOString()}`)
    }
  }

  /** One event keeps failing until the given time. The next two wait behind it, if the consumer keeps the order. */
  async blockAggregate(failing: readonly string[], until: number = Number.POSITIVE_INFINITY): Promise<void> {
    const { clock } = this.#system.chaos.cloud
    const aggregateId = 'blocked'
    await this.write(aggregateId, (name) => (failing.includes(name) && clock.now() < until ? 'fail' : 'ok'))
    for (let later = 0; later < 2; later += 1) await this.write(aggregateId)
  }

  /** @param prefix starts the aggregates' IDs */
  async loseEvents(prefix: string, groups: Groups): Promise<Deliveries> {
    const lost = byConsumer((): string[] => [])
    for (const [index, group] of groups.entries()) {
      const eventId = await this.#loseEvent(`${prefix}-${index}`, group)
      for (const name of group) lost[name].push(eventId)
    }
    return lost
  }

  /** Lets every event succeed, and waits for that. */
  async stop(): Promise<void> {
    this.#behaviours.clear()
    this.#ofCurrentWrite = () => 'ok'
    await this.#system.drain(CONSUMERS)
  }

  /** Returns the lost event's ID. The aggregate's next event arrives, so `Hold` holds that one. */
  async #loseEvent(aggregateId: string, consumers: readonly ConsumerName[]): Promise<string> {
    const { cloud } = this.#system.chaos
    await this.writeNext()
    await cloud.clock.advance('10s')
    for (const name of consumers) await setConnected(cloud, locate(name), false)
    await cloud.clock.advance('1m')
    const eventId = await this.write(aggregateId)
    await this.#system.awaitPublication()
    for (const name of consumers) await setConnected(cloud, locate(name), true, 'LATEST')
    await cloud.clock.advance('1m')
    await this.write(aggregateId)
    return eventId
  }
}
