import type { LaneState } from '../console-state.js'
import type { Lane } from './find-lanes.js'
import type { FunctionCounts, QueueDepths } from './resource-counts.js'

/** What passed through a lane, and what is in it. */
export class LaneCounts {
  lane: Lane
  matched = 0
  consumed = 0
  readonly #unreceived = new UnreceivedEvents()
  readonly #lastTries = new LastTries()
  /** Events whose current attempt the consumer reported as failed. */
  readonly #failed = new Set<string>()
  /** Events whose current attempt ended with the consumer sending them to the dead-letter queue. */
  readonly #givenUp = new Set<string>()

  constructor(lane: Lane) {
    this.lane = lane
  }

  /** The event was put into the queue. */
  put(eventId: string): void {
    this.#unreceived.put(eventId)
  }

  /** Lambda received the event from the queue. @param times the message's receive count */
  taken(eventId: string, times: number): void {
    this.#unreceived.taken(eventId)
    this.#failed.delete(eventId)
    this.#givenUp.delete(eventId)
    if (times >= (this.lane.queue?.maxReceiveCount ?? Number.POSITIVE_INFINITY)) this.#lastTries.add(eventId)
  }

  /** Records a failure that the consumer reported. False if this attempt was already recorded. */
  failed(eventId: string): boolean {
    if (this.#failed.has(eventId)) return false
    if (this.lane.queue !== undefined) this.#failed.add(eventId)
    return true
  }

  /** The consumer itself sent the event to the dead-letter queue. */
  giveUp(eventId: string): void {
    add(this.#givenUp, eventId)
    this.#lastTries.discount(eventId)
  }

  hasGivenUp(eventId: string): boolean {
    return this.#givenUp.has(eventId)
  }

  done(eventId: string): void {
    this.#failed.delete(eventId)
    this.#lastTries.delete(eventId)
  }

  /** Returns the events that have reached the lane's dead-letter queue since the last call. */
  newlyDead(depths: QueueDepths): readonly string[] {
    const dead = this.#lastTries.dead(depths.of(this.lane.queue?.deadLetterUrl))
    for (const eventId of dead) this.#failed.delete(eventId)
    return dead
  }

  /** Guesses the event of a handled message that we never saw being received. It takes the oldest queued one. */
  takeUnseen(): string | undefined {
    return this.#unreceived.takeOldest()
  }

  state(functions: FunctionCounts, depths: QueueDepths): LaneState {
    const { name, route, queue, consumer } = this.lane
    const count = functions.of(consumer?.functionName)
    return {
      name,
      route: route.path,
      matched: this.matched,
      queue: queue === undefined ? null : { name: queue.path, messages: depths.of(queue.url) },
      consumer:
        consumer === undefined
          ? null
          : {
              name: consumer.path,
              // Without a queue, each invocation handles one event.
              consumed:
                queue === undefined ? count.invocations - count.failed - count.running : this.consumed,
              running: count.running,
              failed: count.failed,
            },
      deadLetters: depths.of(queue?.deadLetterUrl),
    }
  }
}

/** Beyond this number, the oldest events are forgotten. */
const MAX_EVENTS = 1_000

/**
 * Queued events that we have not seen received. A poll that began before we started watching can receive the oldest
 * ones unnoticed.
 */
export class UnreceivedEvents {
  readonly #events = new Set<string>()
  /** Events that we saw received before we saw them sent. A poll can return before the call that sent the message. */
  readonly #early = new Set<string>()

  put(eventId: string): void {
    if (!this.#early.delete(eventId)) add(this.#events, eventId)
  }

  taken(eventId: string): void {
    if (!this.#events.delete(eventId)) add(this.#early, eventId)
  }

  takeOldest(): string | undefined {
    const [oldest] = this.#events
    if (oldest !== undefined) this.#events.delete(oldest)
    return oldest
  }
}

function add(events: Set<string>, eventId: string): void {
  events.add(eventId)
  const [oldest] = events
  if (events.size > MAX_EVENTS && oldest !== undefined) events.delete(oldest)
}

/**
 * The events on their last attempt. If one fails, SQS moves it to the dead-letter queue without a call that we could
 * see. So we watch that queue's depth, and assume that the earliest attempts move first.
 */
export class LastTries {
  readonly #events = new Set<string>()
  #depth: number | null = null

  add(eventId: string): void {
    this.#events.add(eventId)
  }

  delete(eventId: string): void {
    this.#events.delete(eventId)
  }

  /** This event is known to be a dead letter, so the queue's growth must not be blamed on another. */
  discount(eventId: string): void {
    this.#events.delete(eventId)
    if (this.#depth !== null) this.#depth += 1
  }

  /**
   * @param depth the number of messages in the dead-letter queue, or null if it is unknown
   * @returns the events that have moved there since the last call
   */
  dead(depth: number | null): readonly string[] {
    const more = this.#depth === null || depth === null ? 0 : depth - this.#depth
    this.#depth = depth
    const dead = [...this.#events].slice(0, Math.max(0, more))
    for (const eventId of dead) this.#events.delete(eventId)
    return dead
  }
}
