import type { Shard } from '@aws-sdk/client-dynamodb-streams'
import {
  EventCounts,
  type EventSourceMapping,
  type InvokedFunction,
  type MappingEnvironment,
} from '../event-source-mapping.js'
import type { MappingSettings, StartingPosition, StreamSettings } from '../mapping-settings.js'
import { type OnFailureDestination, onFailureDestination } from './failures.js'
import { Lane } from './lane.js'
import { LaneDriver, laneActions } from './lane-driver.js'
import { ProcessingResult, StreamProblems } from './processing-result.js'
import { type ShardCheckpoint, ShardPoller, ShardReader } from './shard-poller.js'
import { describeStream, type StreamAccess, streamAccess } from './stream-access.js'
import { retryPause, type StreamPolicy, streamPolicyOf } from './stream-policy.js'

/** A mapping's progress in its stream. */
export interface StreamCheckpoint {
  readonly shards: readonly ShardCheckpoint[]
  /** Shards that are done, and those that lie before the starting position. */
  readonly finished: ReadonlySet<string>
}

/** A mapping on a table's stream. It reads each shard after its parent. */
export class StreamMapping implements EventSourceMapping {
  readonly settings: MappingSettings
  readonly #source: StreamSettings
  readonly #environment: MappingEnvironment
  readonly #lambda: InvokedFunction
  readonly #policy: StreamPolicy
  readonly #access: StreamAccess
  readonly #sendToOnFailure: OnFailureDestination
  readonly #result: ProcessingResult
  readonly #problems: StreamProblems
  readonly #counts: EventCounts
  readonly #progress: ShardProgress
  readonly #pollers = new Map<string, ShardPoller>()
  readonly #work = new Set<Promise<void>>()
  #running: AbortController | undefined
  #started: Promise<void> = Promise.resolve()

  constructor(
    settings: MappingSettings,
    source: StreamSettings,
    environment: MappingEnvironment,
    checkpoint?: StreamCheckpoint,
  ) {
    const { local, functions } = environment
    this.settings = settings
    this.#source = source
    this.#environment = environment
    this.#lambda = functions.find(settings.functionName)
    this.#policy = streamPolicyOf(settings, source)
    this.#access = streamAccess(local, this.#lambda)
    this.#sendToOnFailure = onFailureDestination(source.onFailureArn, this.#access.queues, local)
    this.#result = new ProcessingResult(settings.eventSourceArn, local.spies)
    this.#problems = new StreamProblems(this.#access.streams, settings.eventSourceArn, this.#result)
    this.#counts = new EventCounts(settings, environment)
    this.#progress = new ShardProgress(source.startingPosition, checkpoint?.finished)
    for (const shard of checkpoint?.shards ?? []) this.#add(shard.shardId, shard.position, shard)
  }

  get enabled(): boolean {
    return this.#running !== undefined
  }

  get lastProcessingResult(): string {
    return this.#result.text
  }

  /** The age in milliseconds of the oldest record that is neither delivered nor discarded. 0 if there is none. */
  get iteratorAge(): number {
    const now = this.#environment.clock.now()
    const pending = [...this.#pollers.values()].flatMap((poller) => poller.checkpoint().pending)
    return pending.reduce((oldest, { createdAt }) => Math.max(oldest, now - createdAt), 0)
  }

  /** Returns undefined until the mapping has found its starting position. */
  checkpoint(): StreamCheckpoint | undefined {
    if (!this.#progress.hasPosition) return undefined
    const shards = [...this.#pollers.values()].map((poller) => poller.checkpoint())
    return { shards, finished: this.#progress.finished }
  }

  enable(): void {
    if (this.#running !== undefined) return
    this.#running = new AbortController()
    const { signal } = this.#running
    const stopListening = this.#environment.streams.onRecords(this.settings.eventSourceArn, (shardIds) => {
      for (const shardId of shardIds) this.#pollers.get(shardId)?.notify()
    })
    signal.addEventListener('abort', stopListening)
    for (const [shardId, poller] of this.#pollers) this.#run(shardId, poller, signal)
    this.#started = new Promise((resolve) => {
      this.#track(this.#discover(signal, resolve))
    })
  }

  started(): Promise<void> {
    return this.#started
  }

  async disable(): Promise<void> {
    this.#running?.abort()
    this.#running = undefined
    while (this.#work.size > 0) await Promise.all(this.#work)
  }

  #track(task: Promise<void>): void {
    const tracked = task.finally(() => this.#work.delete(tracked))
    this.#work.add(tracked)
  }

  /** Starts reading the shards that have no poller yet and whose parents are done. It retries until that succeeds. */
  async #discover(signal: AbortSignal, onTried: () => void = () => undefined): Promise<void> {
    const { eventSourceArn } = this.settings
    const { streams, clock } = this.#environment
    for (let failures = 1; !signal.aborted; failures += 1) {
      try {
        const { finished } = this.#progress
        const { shards, isOff } = await describeStream(this.#access.streams, eventSourceArn, signal)
        if (signal.aborted) return
        const { shardIds, fromTip } = this.#progress.next(shards, finished, (id) => this.#pollers.has(id))
        for (const shardId of shardIds) {
          // Use a sequence number. A LATEST iterator would expire after 15 minutes without a record, and its position
          // would be lost.
          const position = fromTip ? streams.tipOf(eventSourceArn, shardId) : undefined
          this.#run(shardId, this.#add(shardId, position), signal)
        }
        if (isOff && this.#pollers.size === 0) this.#result.streamIsOff()
        return
      } catch (error) {
        if (signal.aborted || this.#problems.handleStreamError(error) === 'give-up') return
        onTried()
        await clock.sleep(retryPause(failures), signal)
      } finally {
        onTried()
      }
    }
  }

  #add(shardId: string, position: string | undefined, checkpoint?: ShardCheckpoint): ShardPoller {
    const { filters, eventSourceArn } = this.settings
    const lanes = Array.from({ length: this.#source.parallelizationFactor }, () => this.#newLane(shardId))
    const poller: ShardPoller = new ShardPoller(
      {
        reader: new ShardReader(this.#access.streams, eventSourceArn, shardId, position),
        lanes,
        eventSourceArn,
        passes: ({ event }) => filters.length === 0 || filters.some((filter) => filter.matches(event)),
        clock: this.#environment.clock,
        onRead: ({ polled, passed }) => {
          this.#counts.count('PolledEventCount', polled)
          if (filters.length > 0) this.#counts.count('FilteredOutEventCount', polled - passed)
        },
        onProblem: (error, signal) => this.#problems.handleShardError(shardId, error, signal),
        onFinished: () => this.#finish(shardId),
      },
      checkpoint,
    )
    this.#pollers.set(shardId, poller)
    return poller
  }

  #newLane(shardId: string): LaneDriver {
    const actions = laneActions({
      environment: this.#environment,
      lambda: this.#lambda,
      policy: this.#policy,
      sendToOnFailure: this.#sendToOnFailure,
      result: this.#result,
      counts: this.#counts,
      streamArn: this.settings.eventSourceArn,
      shardId,
    })
    return new LaneDriver(new Lane(this.#policy), actions, this.#environment.clock)
  }

  #run(shardId: string, poller: ShardPoller, signal: AbortSignal): void {
    const work = poller.run(signal).catch((error: unknown) => {
      this.#environment.local.spies.warn(
        `The mapping of ${this.settings.functionName} stopped reading ${shardId}: ${String(error)}`,
      )
    })
    this.#track(work)
  }

  #finish(shardId: string): void {
    this.#pollers.delete(shardId)
    this.#progress.finish(shardId)
    const signal = this.#running?.signal
    if (signal !== undefined) this.#track(this.#discover(signal))
  }
}

/**
 * Creates a mapping on a table's stream. If it is enabled, this resolves once it has found its starting position.
 * @param before the disabled mapping, with the old settings, that this one takes over from
 */
export async function startStreamMapping(
  settings: MappingSettings,
  source: StreamSettings,
  environment: MappingEnvironment,
  before: EventSourceMapping | undefined,
): Promise<EventSourceMapping> {
  const checkpoint = before instanceof StreamMapping ? before.checkpoint() : undefined
  const mapping = new StreamMapping(settings, source, environment, checkpoint)
  if (settings.enabled) {
    mapping.enable()
    await mapping.started()
  }
  return mapping
}

interface NextShards {
  readonly shardIds: readonly string[]
  /** Whether to start at the end of these shards. This happens only on the first start from LATEST. */
  readonly fromTip: boolean
}

/** Tracks which shards of a stream are done and which to read next. Each shard comes after its parent. */
class ShardProgress {
  readonly #startingPosition: StartingPosition
  readonly #finished: Set<string>
  #hasPosition: boolean

  /** @param finished the shards that an earlier mapping finished. Undefined if there is no starting position yet. */
  constructor(startingPosition: StartingPosition, finished?: ReadonlySet<string>) {
    this.#startingPosition = startingPosition
    this.#finished = new Set(finished)
    this.#hasPosition = finished !== undefined
  }

  get hasPosition(): boolean {
    return this.#hasPosition
  }

  /** A snapshot of the shards that are done or that lie before the starting position. */
  get finished(): ReadonlySet<string> {
    return new Set(this.#finished)
  }

  finish(shardId: string): void {
    this.#finished.add(shardId)
  }

  /**
   * Returns the shards to start reading now.
   * @param shards all shards of the stream
   * @param finishedBefore the shards that were finished before `shards` was fetched. Any that are missing from `shards`
   * are gone permanently.
   * @param isRead whether a poller is reading the shard now
   */
  next(
    shards: readonly Shard[],
    finishedBefore: ReadonlySet<string>,
    isRead: (shardId: string) => boolean,
  ): NextShards {
    const ids = new Set(shards.map(({ ShardId }) => ShardId))
    for (const shardId of finishedBefore) if (!ids.has(shardId)) this.#finished.delete(shardId)
    const fromTip = !this.#hasPosition && this.#startingPosition === 'LATEST'
    this.#hasPosition = true
    for (const { ShardId: shardId = '', SequenceNumberRange: range } of shards) {
      // LATEST starts in the open shards, so skip the closed ones.
      if (fromTip && range?.EndingSequenceNumber !== undefined) this.#finished.add(shardId)
    }
    const next = shards.filter(({ ShardId: shardId = '', ParentShardId: parent = '' }) => {
      // A parent that is gone from the stream may still have records that were read but not delivered.
      const waits = (ids.has(parent) || isRead(parent)) && !this.#finished.has(parent)
      return !waits && !this.#finished.has(shardId) && !isRead(shardId)
    })
    return { shardIds: next.map(({ ShardId: shardId = '' }) => shardId), fromTip }
  }
}
