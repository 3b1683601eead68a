import type { ConsumerName } from '../protocol.js'
import { deployedConsumers, type Shapes } from './consumers.js'

/**
 * Knows which consumers must handle an event: all that are deployed when it is committed or published. A new subscriber
 * can miss its first events, but it must still handle them, because the operator runs `verify`.
 */
export class Debts {
  readonly #owedTo = new Map<string, ReadonlySet<ConsumerName>>()
  #subscribed: readonly ConsumerName[] = []

  /** A consumer that is being removed is no longer owed new events. */
  deploying(shapes: Shapes): void {
    this.#subscribed = deployedConsumers(shapes).filter((name) => this.#subscribed.includes(name))
  }

  deployed(shapes: Shapes): void {
    this.#subscribed = deployedConsumers(shapes)
  }

  /** Call it when the event is committed, and when it is published. */
  note(eventId: string): void {
    this.#owedTo.set(eventId, new Set([...(this.#owedTo.get(eventId) ?? []), ...this.#subscribed]))
  }

  isOwed(eventId: string, consumer: ConsumerName): boolean {
    return this.#owedTo.get(eventId)?.has(consumer) === true
  }
}
