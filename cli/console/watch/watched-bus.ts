import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import type { BusEvent, LocalCloud } from '../../../local/cloud/index.js'
import { type NearMiss, summarizeNearMisses } from '../../commands/shared/aws/near-miss.js'
import type { BusState } from '../console-state.js'
import type { EventIds } from './event-ids.js'
import { busNameOf } from './find-lanes.js'
import type { Journeys } from './journeys.js'
import type { WatchedLane } from './watched-lane.js'

interface WatchedBusOptions {
  readonly cloud: Pick<LocalCloud, 'clock'>
  readonly journeys: Journeys
  readonly ids: EventIds
}

/** Tracks the events that a bus accepts, and which lanes they match. Several outboxes may share a bus. */
export class WatchedBus {
  readonly arn: string
  /** The name that the page shows. */
  readonly name: string
  readonly #isCustom: boolean
  readonly #options: WatchedBusOptions
  #accepted = 0
  #deduplicated = 0

  constructor(arn: string, name: string, options: WatchedBusOptions) {
    this.arn = arn
    this.name = name
    this.#isCustom = isCustomBusArn(arn)
    this.#options = options
  }

  /** The journey step for an accepted event. */
  get step(): string {
    return `On the bus ${this.name}`
  }

  state(): BusState {
    return {
      name: this.name,
      isCustom: this.#isCustom,
      accepted: this.#accepted,
      deduplicated: this.#deduplicated,
    }
  }

  onEvent(event: BusEvent, lanes: readonly WatchedLane[], misses: readonly NearMiss[] = []): void {
    const eventId = this.#eventIdOf(event)
    if (eventId === undefined) return
    const { journeys, cloud } = this.#options
    const add = (text: string, isProblem?: boolean): void =>
      journeys.add(eventId, cloud.clock.now(), text, isProblem)
    this.#accepted += 1
    add(this.step)
    const matching = lanes.filter(({ lane }) =>
      lane.routes.some((route) => route.busArn === this.arn && route.matches(event)),
    )
    const journey = journeys.of(eventId)
    journey.isUnmatched = matching.length === 0 && journey.isUnmatched !== false
    if (matching.length === 0) add(`No ${this.#isCustom ? 'subscriber' : 'rule with a target'} matched it`)
    for (const { text, isMistake } of summarizeNearMisses(misses)) add(text, isMistake)
    for (const lane of matching) lane.onMatched(eventId, this.#isCustom ? 'subscriber' : 'rule')
  }

  onDeduplicated(event: BusEvent): void {
    const eventId = this.#eventIdOf(event)
    if (eventId === undefined) return
    const { journeys, cloud } = this.#options
    this.#deduplicated += 1
    journeys.add(eventId, cloud.clock.now(), 'Sent again, and the bus dropped the repeat')
  }

  /** Undefined unless it is an outbox's event on this bus. A classic and a v2 bus may share a name. */
  #eventIdOf(event: BusEvent): string | undefined {
    const { busName, eventGroupId } = event
    const isHere = busName === busNameOf(this.arn) && this.#isCustom === (eventGroupId !== undefined)
    return isHere ? this.#options.ids.arrived(event) : undefined
  }
}
