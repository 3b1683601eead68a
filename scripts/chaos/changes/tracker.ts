import type { LocalCloud, RecordedCall } from 'serverless-outbox/local'
import { groupBy } from '../../../lib/util/collections.js'
import { sentMessages } from '../../../local/cloud/recording/spy-log.js'
import { MINUTE, SECOND } from '../../../local/cloud/time/clock.js'
import { hasSubscribers } from '../connection.js'
import { effectsOf, pathsOf } from '../consumers.js'
import { committedEvents, eventIdOf } from '../parse-calls.js'
import { byConsumer, CONSUMERS, type ConsumerName, type Effect } from '../protocol.js'
import type { Effects, Place, Waiting } from './checks.js'
import type { Shapes } from './consumers.js'

/** An event's arrival in a queue or a bucket. */
interface Arrival {
  readonly eventId: string
  /** The queue's URL, or the bucket's name. */
  readonly resource: string
  /** Milliseconds since the epoch. */
  readonly at: number
}

/** A queue or a bucket that a consumer has, or once had. */
interface Resource {
  readonly consumer: ConsumerName
  readonly place: Place
  /** For a consumer's queue, the URL of its dead-letter queue. */
  readonly deadLetterQueue?: string
}

/** For this long, a new subscriber in the local cloud misses events, as one on AWS can. */
const ACTIVATION = 30 * SECOND

const KINDS = {
  Queue: 'queue',
  DeadLetterQueue: 'dead letters',
  DeadLetterBucket: 'dead letters',
  UndeliveredQueue: 'undelivered queue',
  UndeliveredFifoQueue: 'undelivered queue',
} as const

/**
 * Knows where each unhandled event is. It watches the calls and the handlers' effects, and never receives a message,
 * because the alarms would take that for progress.
 */
export class Tracker {
  /** When each event was committed, and which consumers were deployed at that time. */
  readonly #committed = new Map<string, { readonly at: number; readonly owedBy: readonly ConsumerName[] }>()
  readonly #accepted = new Map<string, number>()
  /** By event ID, oldest first. */
  readonly #arrivals = new Map<string, Arrival[]>()
  readonly #resources = new Map<string, Resource>()
  /** A consumer that was added again is owed events only once its subscriber is active. A replaced one is owed all. */
  readonly #owedFrom = byConsumer(() => 0)
  readonly #cloud: LocalCloud
  readonly #depth: (queueUrl: string) => Promise<number>
  #subscribed: readonly ConsumerName[] = []
  #shapes: Shapes | undefined

  constructor(cloud: LocalCloud, depth: (queueUrl: string) => Promise<number>) {
    this.#cloud = cloud
    this.#depth = depth
    cloud.listen({
      onCall: (call) => this.#onCall(call),
      onEvent: ({ detailText }) => this.#accepted.set(eventIdOf(detailText) ?? '', cloud.clock.now()),
    })
  }

  get committed(): number {
    return this.#committed.size
  }

  /** A consumer that is being removed is no longer owed new events. It still has to handle those that reach its queue. */
  deploying(shapes: Shapes): void {
    this.#subscribed = this.#subscribed.filter((name) => shapes[name].isRemoved !== true)
  }

  deployed(shapes: Shapes): void {
    for (const name of CONSUMERS)
      if (this.#shapes?.[name].isRemoved === true && hasSubscribers(this.#cloud))
        this.#owedFrom[name] = this.#cloud.clock.now() + ACTIVATION
    this.#shapes = shapes
    this.#subscribed = CONSUMERS.filter((name) => shapes[name].isRemoved !== true)
    for (const [ref, resource] of this.#resources)
      this.#resources.set(ref, { ...resource, place: { kind: 'leftover', resource: nameOf(ref) } })
    const running = ['AWS::SQS::Queue', 'AWS::S3::Bucket'].flatMap((type) => this.#cloud.resources(type))
    for (const consumer of this.#subscribed) {
      const { id = consumer, consumerName = consumer } = shapes[consumer]
      const deadLetters = this.#cloud.physicalId(pathsOf(consumer, id).deadLetterQueue)
      for (const [child, kind] of Object.entries(KINDS)) {
        const ref = running.find((one) => one.constructPath === `Chaos/Outbox/${id}/${child}/Resource`)?.ref
        const deadLetterQueue = kind === 'queue' ? deadLetters : undefined
        if (ref !== undefined)
          this.#resources.set(ref, { consumer, place: { kind, consumerName }, deadLetterQueue })
      }
    }
  }

  /** Which consumer has, or once had, the queue or bucket with this name. */
  ownerOf(name: string): ConsumerName | undefined {
    return [...this.#resources].find(([ref]) => nameOf(ref) === name)?.[1].consumer
  }

  async effects(): Promise<Effects> {
    const effects = byConsumer((): Effect[] => [])
    for (const name of CONSUMERS) effects[name] = (await effectsOf(this.#cloud, name)).flat()
    return effects
  }

  /** Call it while the cloud is quiet. */
  async waiting(): Promise<Waiting[]> {
    const effects = await this.effects()
    const waiting: Waiting[] = []
    for (const consumer of CONSUMERS) {
      const handled = new Set(effects[consumer].map(({ eventId }) => eventId))
      const unhandled = [...this.#committed].filter(([eventId]) => !handled.has(eventId))
      await this.#noticeMoves(unhandled.flatMap(([eventId]) => this.#latest(eventId, consumer) ?? []))
      for (const [eventId, { at, owedBy }] of unhandled) {
        const arrival = this.#latest(eventId, consumer)
        if (arrival === undefined && !owedBy.includes(consumer)) continue
        const accepted = this.#accepted.get(eventId)
        const { consumerName = consumer } = this.#shapes?.[consumer] ?? {}
        const place: Place =
          this.#resources.get(arrival?.resource ?? '')?.place ??
          (accepted === undefined ? { kind: 'table' } : { kind: 'bus', consumerName })
        const minutes = (this.#cloud.clock.now() - (arrival?.at ?? accepted ?? at)) / MINUTE
        waiting.push({ consumer, eventId, place, minutes })
      }
    }
    return waiting
  }

  #latest(eventId: string, consumer: ConsumerName): Arrival | undefined {
    const arrivals = this.#arrivals.get(eventId) ?? []
    return arrivals.findLast(({ resource }) => this.#resources.get(resource)?.consumer === consumer)
  }

  /**
   * SQS moves a message to the dead-letter queue without a call, so only that queue's length shows it. The oldest
   * messages are the first to run out of receives.
   */
  async #noticeMoves(latest: readonly Arrival[]): Promise<void> {
    const byResource = groupBy(latest, ({ resource }) => resource)
    for (const [queue, arrivals] of byResource) {
      const deadLetterQueue = this.#resources.get(queue)?.deadLetterQueue
      if (deadLetterQueue === undefined) continue
      const moved = (await this.#depth(deadLetterQueue)) - (byResource.get(deadLetterQueue)?.length ?? 0)
      for (const { eventId } of arrivals.toSorted((a, b) => a.at - b.at).slice(0, Math.max(0, moved)))
        this.#arrive(eventId, deadLetterQueue)
    }
  }

  #onCall(call: RecordedCall): void {
    const { operation, input, errorCode } = call
    if (errorCode !== undefined) return
    if (operation === 'TransactWriteItems') {
      const at = this.#cloud.clock.now()
      const owedBy = this.#subscribed.filter((name) => at >= this.#owedFrom[name])
      for (const [eventId] of committedEvents(input)) this.#committed.set(eventId, { at, owedBy })
    }
    // A kept letter's key has the ID of its event.
    if (operation === 'PutObject')
      for (const part of String(input['Key']).split('_')) this.#arrive(part, String(input['Bucket']))
    for (const { MessageBody } of sentMessages(call))
      this.#arrive(eventIdOf(String(MessageBody)) ?? '', String(input['QueueUrl']))
  }

  #arrive(eventId: string, resource: string): void {
    const arrival = { eventId, resource, at: this.#cloud.clock.now() }
    this.#arrivals.set(eventId, [...(this.#arrivals.get(eventId) ?? []), arrival])
  }
}

function nameOf(urlOrName: string): string {
  return urlOrName.slice(urlOrName.lastIndexOf('/') + 1)
}
