import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { recordsIn } from '../../../local/cloud/core/json.js'
import type {
  BusEvent,
  InvocationChange,
  LocalCloud,
  MetricDatum,
  RecordedCall,
} from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { LaneState } from '../console-state.js'
import type { EventIds } from './event-ids.js'
import { busNameOf, findLanes, type PathOf } from './find-lanes.js'
import type { Journeys } from './journeys.js'
import { LaneCounts } from './lane-counts.js'
import { eventIdsInInvocation, type MessageTrail } from './message-trail.js'
import { type FunctionCounts, QueueDepths } from './resource-counts.js'

interface WatchedBusOptions {
  readonly clients: AwsClients
  readonly cloud: LocalCloud
  /** The bus's ARN. */
  readonly bus: string
  readonly functions: FunctionCounts
  readonly journeys: Journeys
  readonly ids: EventIds
  readonly trail: MessageTrail
  readonly pathOf: PathOf
}

/**
 * Tracks the events that a bus accepts, and where its rules or subscribers deliver them. Several outboxes may share a
 * bus.
 */
export class WatchedBus {
  /** The name that the page shows. */
  readonly name: string
  readonly arn: string
  readonly isCustom: boolean
  readonly #routeKind: 'rule' | 'subscriber'
  readonly #options: WatchedBusOptions
  readonly #physicalName: string
  #lanes: readonly LaneCounts[] = []
  #depths: QueueDepths
  /** The payloads of the consumers' running invocations, by request ID. */
  readonly #payloads = new Map<string, string>()
  #accepted = 0
  #deduplicated = 0

  private constructor(options: WatchedBusOptions) {
    this.arn = options.bus
    this.#options = options
    this.isCustom = isCustomBusArn(options.bus)
    this.#routeKind = this.isCustom ? 'subscriber' : 'rule'
    this.#physicalName = busNameOf(options.bus)
    this.name = options.pathOf(this.isCustom ? options.bus : this.#physicalName)
    this.#depths = new QueueDepths(options.clients, [])
  }

  /** @throws the SDK's error */
  static of(options: WatchedBusOptions): Promise<WatchedBus> {
    return new WatchedBus(options).updateLanes()
  }

  /** Looks up the bus's consumers. Those that it already knows keep their counts. @throws the SDK's error */
  async updateLanes(): Promise<this> {
    const { clients, cloud, bus, pathOf } = this.#options
    const lanes = await findLanes(clients, cloud, bus, pathOf)
    const known = new Set(this.#lanes)
    this.#lanes = lanes.map((lane) => {
      const counts =
        [...known].find(
          ({ lane: { name, queue } }) => name === lane.name && queue?.url === lane.queue?.url,
        ) ?? new LaneCounts(lane)
      known.delete(counts)
      counts.lane = lane
      return counts
    })
    const urls = lanes.flatMap(({ queue }) => [queue?.url ?? [], queue?.deadLetterUrl ?? []].flat())
    this.#depths = new QueueDepths(clients, urls)
    return this
  }

  /** Accepted events, including duplicates. */
  get accepted(): number {
    return this.#accepted
  }

  /** Repeats that a custom bus dropped. */
  get deduplicated(): number {
    return this.#deduplicated
  }

  /** The journey step for an accepted event. */
  get step(): string {
    return `On the bus ${this.name}`
  }

  onEvent(event: BusEvent): void {
    const eventId = this.#eventIdOf(event)
    if (eventId === undefined) return
    const { journeys, cloud } = this.#options
    const add = (text: string): void => journeys.add(eventId, cloud.clock.now(), text)
    this.#accepted += 1
    add(this.step)
    const matching = this.#lanes.map(({ lane }) => lane).filter(({ route }) => route.matches(event))
    if (matching.length === 0) add(`No ${this.isCustom ? 'subscriber' : 'rule with a target'} matched it`)
    // A delivery to a queue shows up as a call. Other deliveries don't.
    for (const { name, consumer } of matching.filter(({ queue }) => queue === undefined))
      add(
        `Matched by the ${this.#routeKind} of ${name}${consumer === undefined ? '' : ', which invokes a function'}`,
      )
  }

  onDeduplicated(event: BusEvent): void {
    const eventId = this.#eventIdOf(event)
    if (eventId === undefined) return
    const { journeys, cloud } = this.#options
    this.#deduplicated += 1
    journeys.add(eventId, cloud.clock.now(), 'Sent again, and the bus dropped the repeat')
  }

  onMetric(datum: MetricDatum): void {
    for (const counts of this.#lanes) if (counts.lane.route.isMatchMetric(datum)) counts.matched += 1
  }

  onLogLine({ functionName, line }: { readonly functionName: string; readonly line: string }): void {
    const lanes = this.#lanes.filter(({ lane }) => lane.consumer?.functionName === functionName)
    const failure = lanes.length === 0 ? undefined : failureIn(line)
    if (failure === undefined) return
    const { journeys, cloud, ids } = this.#options
    const { errorCode } = failure
    const eventId = ids.inConsumerLog(failure.eventId)
    for (const counts of lanes)
      if (journeys.find(eventId) !== undefined && counts.failed(eventId))
        journeys.add(
          eventId,
          cloud.clock.now(),
          `${counts.lane.name} failed to handle it: ${errorCode}`,
          true,
        )
  }

  /** A consumer that cannot start, crashes or times out logs nothing about its events. */
  onInvocation(change: InvocationChange): void {
    const lanes = this.#lanes.filter(({ lane }) => lane.consumer?.functionName === change.functionName)
    if (lanes.length === 0) return
    if (change.kind === 'begin' && change.payload !== undefined)
      this.#payloads.set(change.requestId, change.payload)
    if (change.kind !== 'end') return
    const { requestId, errorType, at } = change
    const payload = this.#payloads.get(requestId)
    this.#payloads.delete(requestId)
    if (errorType === undefined || payload === undefined) return
    const { journeys, ids } = this.#options
    for (const counts of lanes) {
      const text = `${counts.lane.name} crashed: ${errorType}. Its log is in the terminal`
      for (const eventId of eventIdsInInvocation(payload, counts.lane, ids))
        if (journeys.find(eventId) !== undefined && counts.failed(eventId))
          journeys.add(eventId, at.getTime(), text, true)
    }
  }

  /** @param times the message's receive count */
  onReceived(eventId: string, queueUrl: string, times: number): void {
    const counts = this.#laneOf(queueUrl)
    if (counts === undefined) return
    const { journeys, cloud } = this.#options
    counts.taken(eventId, times)
    journeys.add(eventId, cloud.clock.now(), `Handed to ${counts.lane.name}`)
  }

  /** Handles an SQS call. Returns whether it concerned one of the bus's queues. */
  onCall(call: RecordedCall): boolean {
    const { operation, input, caller } = call
    if (caller.kind === 'function' && operation === 'SendMessage') this.#onSentByFunction(call)
    const counts = this.#laneOf(String(input['QueueUrl']))
    if (counts?.lane.queue === undefined || operation === 'GetQueueAttributes') return false
    const { url, deadLetterUrl } = counts.lane.queue
    // SQS moves a message to the dead-letter queue by itself once it has been received too often.
    this.#depths.changed(deadLetterUrl === undefined ? [url] : [url, deadLetterUrl])
    if (caller.kind === 'service' && operation.startsWith('SendMessage')) this.#onSent(call, counts)
    if (caller.kind === 'service' && operation === 'DeleteMessageBatch') this.#onDone(call, counts)
    return true
  }

  /** Rereads the queues that have changed. @throws the SDK's error */
  async refresh(): Promise<void> {
    await this.#depths.refresh()
    for (const counts of this.#lanes)
      for (const eventId of counts.newlyDead(this.#depths)) this.#showDeadLetter(eventId, counts)
  }

  lanes(): readonly LaneState[] {
    return this.#lanes.map((lane) => lane.state(this.#options.functions, this.#depths))
  }

  /** Undefined unless it is an outbox's event on this bus. A classic and a custom bus may share a name. */
  #eventIdOf(event: BusEvent): string | undefined {
    const { busName, eventGroupId } = event
    const isHere = busName === this.#physicalName && this.isCustom === (eventGroupId !== undefined)
    return isHere ? this.#options.ids.arrived(event) : undefined
  }

  #onSent({ input, at, errorCode, failedEntryIds = [] }: RecordedCall, counts: LaneCounts): void {
    const { journeys, ids } = this.#options
    const { name } = counts.lane
    // A rule sends single messages, and a subscriber sends batches.
    for (const { Id, MessageBody } of this.isCustom ? recordsIn(input['Entries']) : [input]) {
      const eventId = ids.inMessage(MessageBody)
      if (eventId === undefined) continue
      const error = failedEntryIds.includes(String(Id)) ? 'SQS rejected the message' : errorCode
      if (error !== undefined) {
        journeys.add(eventId, at.getTime(), `Putting it into the queue of ${name} failed: ${error}`, true)
        continue
      }
      counts.put(eventId)
      journeys.add(
        eventId,
        at.getTime(),
        `Matched by the ${this.#routeKind} of ${name}, and put into its queue`,
      )
    }
  }

  /** A consumer with `retry` or `hold` sends its own dead letters. Lambda then deletes the message, as after a success. */
  #onSentByFunction({ input, caller, errorCode }: RecordedCall): void {
    const { ids, pathOf } = this.#options
    const counts = this.#lanes.find(
      ({ lane }) =>
        lane.queue?.deadLetterUrl === input['QueueUrl'] && lane.consumer?.path === pathOf(caller.name),
    )
    const eventId = ids.inMessage(input['MessageBody'])
    if (counts === undefined || eventId === undefined || errorCode !== undefined) return
    counts.giveUp(eventId)
    this.#showDeadLetter(eventId, counts)
  }

  #showDeadLetter(eventId: string, { lane }: LaneCounts): void {
    const { journeys, cloud } = this.#options
    journeys.add(eventId, cloud.clock.now(), `In the dead-letter queue of ${lane.name}`, true)
    journeys.of(eventId).givenUpBy.add(lane.name)
  }

  #onDone({ input, errorCode }: RecordedCall, counts: LaneCounts): void {
    const entries = input['Entries']
    if (errorCode !== undefined || !Array.isArray(entries)) return
    const { journeys, trail, cloud } = this.#options
    for (const { ReceiptHandle: receipt } of entries) {
      const eventId = trail.take(String(receipt)) ?? counts.takeUnseen()
      if (eventId !== undefined && counts.hasGivenUp(eventId)) continue
      counts.consumed += 1
      if (eventId === undefined) continue
      counts.done(eventId)
      journeys.add(eventId, cloud.clock.now(), `Handled by ${counts.lane.name}`)
      const { consumedBy, givenUpBy } = journeys.of(eventId)
      consumedBy.add(counts.lane.name)
      givenUpBy.delete(counts.lane.name)
    }
  }

  #laneOf(queueUrl: string): LaneCounts | undefined {
    return this.#lanes.find(({ lane }) => lane.queue?.url === queueUrl)
  }
}

interface LoggedFailure {
  readonly eventId: string
  readonly errorCode: string
}

/** Parses a consumer's log line about an event that it failed to handle. Undefined for any other line. */
function failureIn(line: string): LoggedFailure | undefined {
  // Most lines are metrics.
  if (!line.includes('"errorCode"')) return undefined
  const logged = parseJson(line)
  if (!isPlainObject(logged)) return undefined
  const { level, eventId, errorCode } = logged
  return level === 'ERROR' && typeof eventId === 'string' && typeof errorCode === 'string'
    ? { eventId, errorCode }
    : undefined
}
