import { recordsIn } from '../../../core/json.js'
import { resourceName } from '../../../gateway/call-resources.js'
import type { ServedCall } from '../../../gateway/gateway.js'
import { responseBody } from '../../../gateway/gateway-message.js'
import type { Activity } from '../../../time/activity.js'
import { type Clock, MINUTE, type TimeRange } from '../../../time/clock.js'
import type { QueueStatistics } from '../../fauxqs/worker-message.js'
import type { MetricFilter, MetricPoint } from './metric-series.js'
import type { MetricSource } from './metric-store.js'

const NAMESPACE = 'AWS/SQS'
/** How long an empty, unused queue keeps reporting metrics. */
const ACTIVE = 6 * 60 * MINUTE
/**
 * The longest that an inactive queue takes to report again.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/monitoring-using-cloudwatch.html
 */
const WAKING = 15 * MINUTE
/** The maximum number of samples per queue: one a minute for a week. */
const MAX_SAMPLES = 10_080

/** Milliseconds since the epoch. */
interface Use {
  /** When the queue last had a message or a call. */
  usedAt: number
  /** It reports no gauges before this time. */
  reportsFrom: number
}

/** A snapshot of a queue. */
interface Sample extends QueueStatistics, Readonly<Use> {
  /** Milliseconds since the epoch. */
  readonly at: number
}

interface WatchedQueue extends Use {
  /** By minute, in order. */
  readonly samples: Map<number, Sample>
  last?: Sample
}

export interface QueueGaugesOptions {
  readonly clock: Clock
  readonly activity: Activity
  /** Reads the queues' statistics. It bypasses the gateway, so nothing is recorded and no fault applies. */
  readonly statistics: () => Promise<readonly QueueStatistics[]>
}

/**
 * SQS's gauges, with one value a minute. The queues are sampled on request, and at the end of each minute in which
 * something changed or will change by itself. Between samples, the values stay the same.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-available-cloudwatch-metrics.html
 */
export class QueueGauges implements MetricSource {
  readonly #options: QueueGaugesOptions
  readonly #queues = new Map<string, WatchedQueue>()
  readonly #stopping = new AbortController()
  #watching = false

  constructor(options: QueueGaugesOptions) {
    this.#options = options
  }

  onServed(served: ServedCall): void {
    const { operation, input } = served.call
    if (served.answered === undefined) return
    const name = resourceName(String(input['QueueUrl']))
    if (input['QueueUrl'] !== undefined) use(this.#queue(name), this.#options.clock.now())
    if (!this.#changes(served)) return
    if (operation === 'DeleteQueue') this.#queues.delete(name)
    if (!this.#watching) void this.#watch()
  }

  /** The names of the queues that had a message when they were last sampled. */
  filledQueues(): readonly string[] {
    return [...this.#queues].flatMap(([name, queue]) => (hadMessages(queue) ? [name] : []))
  }

  /** Samples the queues now. */
  async refresh(): Promise<void> {
    await this.#sample(this.#options.clock.now())
  }

  points(
    range: TimeRange,
    { namespace = NAMESPACE, name: metric, dimensions }: MetricFilter,
  ): readonly MetricPoint[] {
    if (namespace !== NAMESPACE) return []
    const to = Math.min(range.to, this.#options.clock.now() + 1)
    return [...this.#queues].flatMap(([name, { samples }]) =>
      dimensions === undefined || dimensions['QueueName'] === name
        ? pointsOf(name, samples, { from: range.from, to }, metric)
        : [],
    )
  }

  stop(): void {
    this.#stopping.abort()
  }

  /** Samples the queues at the end of each minute, until nothing more will change by itself. */
  async #watch(): Promise<void> {
    const { clock, activity } = this.#options
    const { signal } = this.#stopping
    this.#watching = true
    for (let moving = true; moving;) {
      const end = (Math.floor(clock.now() / MINUTE) + 1) * MINUTE
      await clock.sleep(end - clock.now(), signal)
      if (signal.aborted) return
      const sampling = activity.run('sampling queue metrics', () => this.#sample(end - 1))
      // Sampling fails once the queues have shut down, and then their depth no longer matters.
      moving = await sampling.catch(() => false)
    }
    this.#watching = false
  }

  /** Samples every queue. Returns true if any messages are in flight or delayed. */
  async #sample(at: number): Promise<boolean> {
    const queues = await this.#options.statistics()
    for (const statistics of queues) {
      const queue = this.#queue(statistics.queueName)
      const { samples } = queue
      // SQS's own move to a dead-letter queue does not count as a call on that queue.
      if (countOf(statistics) > 0 || hadMessages(queue)) use(queue, at)
      queue.last = { ...statistics, at, usedAt: queue.usedAt, reportsFrom: queue.reportsFrom }
      samples.set(Math.floor(at / MINUTE) * MINUTE, queue.last)
      const [first] = samples.keys()
      if (samples.size > MAX_SAMPLES && first !== undefined) samples.delete(first)
    }
    const names = new Set(queues.map(({ queueName }) => queueName))
    for (const name of this.#queues.keys()) if (!names.has(name)) this.#queues.delete(name)
    return queues.some(
      ({ approximateNumberOfMessagesNotVisible: held, approximateNumberOfMessagesDelayed: delayed }) =>
        held + delayed > 0,
    )
  }

  /**
   * Whether the call may have changed a queue. Most receives find nothing and change nothing. But an empty receive on a
   * queue that had messages may have moved them to the dead-letter queue.
   */
  #changes({ call, answered }: ServedCall): boolean {
    if (call.operation !== 'ReceiveMessage') return /^(?:Send|Delete|Change|Purge|Start)/.test(call.operation)
    if (answered !== undefined && recordsIn(responseBody(answered)['Messages']).length > 0) return true
    return hadMessages(this.#queue(resourceName(String(call.input['QueueUrl']))))
  }

  #queue(name: string): WatchedQueue {
    const known = this.#queues.get(name)
    if (known !== undefined) return known
    const queue: WatchedQueue = { samples: new Map(), usedAt: this.#options.clock.now(), reportsFrom: 0 }
    this.#queues.set(name, queue)
    return queue
  }
}

function use(queue: WatchedQueue, at: number): void {
  if (!hadMessages(queue) && at - queue.usedAt > ACTIVE) queue.reportsFrom = at + WAKING
  queue.usedAt = Math.max(queue.usedAt, at)
}

function hadMessages({ last }: WatchedQueue): boolean {
  return last !== undefined && countOf(last) > 0
}

function countOf(statistics: QueueStatistics): number {
  return (
    statistics.approximateNumberOfMessagesVisible +
    statistics.approximateNumberOfMessagesNotVisible +
    statistics.approximateNumberOfMessagesDelayed
  )
}

/** A minute without a sample repeats the previous one. */
function pointsOf(
  queueName: string,
  samples: ReadonlyMap<number, Sample>,
  { from, to }: TimeRange,
  wanted: string | undefined,
): readonly MetricPoint[] {
  const gauges = GAUGES.filter(({ name }) => wanted === undefined || name === wanted)
  if (gauges.length === 0) return []
  const dimensions = { QueueName: queueName }
  const points: MetricPoint[] = []
  const known = [...samples]
  for (const [place, [minute, sample]] of known.entries()) {
    const next = known[place + 1]?.[0] ?? to
    const end = Math.min(next, to, countOf(sample) === 0 ? sample.usedAt + ACTIVE : Number.POSITIVE_INFINITY)
    const begin = Math.max(minute, Math.floor(Math.max(from, sample.reportsFrom) / MINUTE) * MINUTE)
    for (let at = begin; at < end; at += MINUTE)
      for (const { name, unit, read } of gauges) {
        const value = read(sample, at - minute)
        points.push({ namespace: NAMESPACE, name, dimensions, value, unit, at: new Date(at), count: 1 })
      }
  }
  return points
}

interface Gauge {
  readonly name: string
  readonly unit: string
  /** @param since milliseconds since the sample's minute */
  readonly read: (sample: Sample, since: number) => number
}

const GAUGES: readonly Gauge[] = [
  {
    name: 'ApproximateNumberOfMessagesVisible',
    unit: 'Count',
    read: (sample) => sample.approximateNumberOfMessagesVisible,
  },
  {
    name: 'ApproximateNumberOfMessagesNotVisible',
    unit: 'Count',
    read: (sample) => sample.approximateNumberOfMessagesNotVisible,
  },
  {
    name: 'ApproximateNumberOfMessagesDelayed',
    unit: 'Count',
    read: (sample) => sample.approximateNumberOfMessagesDelayed,
  },
  {
    name: 'ApproximateAgeOfOldestMessage',
    unit: 'Seconds',
    // The oldest message may have arrived after the sample's time, so the age is clamped to 0.
    read: ({ at, oldestMessageAt: oldest }, since) =>
      oldest === undefined ? 0 : Math.max(0, Math.floor((at + since - oldest) / 1000)),
  },
]
