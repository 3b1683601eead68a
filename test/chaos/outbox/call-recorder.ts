import type {
  ApiCall,
  GatewayResponse,
  Interceptor,
  InvocationChange,
  LocalCloud,
  RecordedCall,
} from 'serverless-outbox/local'
import { committedEvents, eventIdOfNotice, markedEvents, sentEvents } from '../parse-calls.js'
import type { CommittedEvent, ObservedInvocation } from './checks.js'

interface Invocation extends ObservedInvocation {
  end?: number
  killed: boolean
  readonly accepted: Map<string, number>
  readonly unanswered: Map<string, number>
  readonly markTried: Set<string>
  readonly marked: Set<string>
}

export interface CallRecorderOptions {
  /** The logical IDs of the functions that deliver events. */
  readonly workers: readonly string[]
  readonly deadLetterQueueUrl: string
}

/**
 * Records each call, both as the service handled it and as the caller saw it, and each invocation from start to end.
 * It never reads the table, metrics or logs.
 */
export class CallRecorder {
  readonly committed: Map<string, CommittedEvent> = new Map()
  /** The first notice that the dead-letter queue accepted for each event. */
  readonly notices: Map<string, { readonly at: number; readonly body: string }> = new Map()
  readonly #invocations: Invocation[] = []
  /**
   * The latest invocation of each execution environment. It stays, because a killed one may still have calls running.
   */
  readonly #current = new Map<string, Invocation>()
  readonly #byRequest = new Map<string, Invocation>()
  /** The accepted events of each call, keyed by its input. `#onCall` learns later whether the response arrived. */
  readonly #accepted = new WeakMap<object, readonly string[]>()
  readonly #options: CallRecorderOptions
  readonly #now: () => number
  #ticks = 0

  constructor(cloud: Pick<LocalCloud, 'clock' | 'intercept' | 'listen'>, options: CallRecorderOptions) {
    this.#options = options
    this.#now = () => cloud.clock.now()
    cloud.intercept(this.#intercept)
    cloud.listen({
      onInvocation: (change) => this.#onInvocation(change),
      onCall: (call) => this.#onCall(call),
    })
  }

  get invocations(): readonly ObservedInvocation[] {
    return this.#invocations
  }

  /** Records that the invocation making this call is about to be killed. */
  killed(call: ApiCall): void {
    const invocation = this.#invocationOf(call)
    if (invocation !== undefined) invocation.killed = true
  }

  /** Records that a row was repaired. The new detail must arrive instead of the one that was committed. */
  repaired(eventId: string, detail: string): void {
    const event = this.committed.get(eventId)
    if (event !== undefined) this.committed.set(eventId, { ...event, detail })
  }

  /** Runs close to the services, so it sees what took effect even if the caller gets an error. */
  readonly #intercept: Interceptor = async (call, next, signal) => {
    const response = await next()
    if (response.statusCode >= 400) return response
    const { operation, input } = call
    if (operation === 'TransactWriteItems')
      for (const [eventId, event] of committedEvents(input)) this.#commit(eventId, event)
    else if (operation === 'PutEvents') this.#onAccepted(call, response, signal.aborted)
    else if (operation === 'BatchExecuteStatement')
      for (const eventId of markedEvents(input, response.body)) this.#invocationOf(call)?.marked.add(eventId)
    else if (operation === 'SendMessage') this.#onMessage(input)
    return response
  }

  /** A transaction that the SDK retries counts as one commit. */
  #commit(eventId: string, event: CommittedEvent): void {
    if (!this.committed.has(eventId)) this.committed.set(eventId, event)
  }

  #onAccepted(call: ApiCall, response: GatewayResponse, hungUp: boolean): void {
    const invocation = this.#invocationOf(call)
    if (invocation === undefined) return
    const eventIds = sentEvents(call.input, response.body)
    for (const eventId of eventIds) increment(invocation.accepted, eventId)
    if (hungUp) for (const eventId of eventIds) increment(invocation.unanswered, eventId)
    else this.#accepted.set(call.input, eventIds)
  }

  #onCall(call: RecordedCall): void {
    const { operation, input, errorCode } = call
    const invocation = this.#invocationOf(call)
    if (operation === 'PutEvents' && errorCode === 'ConnectionReset')
      for (const eventId of this.#accepted.get(input) ?? [])
        if (invocation !== undefined) increment(invocation.unanswered, eventId)
    if (operation === 'BatchExecuteStatement')
      for (const eventId of markedEvents(input)) invocation?.markTried.add(eventId)
  }

  #onMessage(input: ApiCall['input']): void {
    if (input['QueueUrl'] !== this.#options.deadLetterQueueUrl) return
    const body = String(input['MessageBody'])
    const eventId = eventIdOfNotice(body)
    if (eventId !== undefined && !this.notices.has(eventId))
      this.notices.set(eventId, { at: this.#now(), body })
  }

  #onInvocation(change: InvocationChange): void {
    if (change.kind === 'throttle') return
    this.#ticks += 1
    if (change.kind === 'end') {
      const ended = this.#byRequest.get(change.requestId)
      if (ended !== undefined) ended.end = this.#ticks
      return
    }
    if (change.environmentId === undefined) return
    const invocation: Invocation = {
      begin: this.#ticks,
      killed: false,
      accepted: new Map(),
      unanswered: new Map(),
      markTried: new Set(),
      marked: new Set(),
    }
    this.#invocations.push(invocation)
    this.#byRequest.set(change.requestId, invocation)
    this.#current.set(change.environmentId, invocation)
  }

  #invocationOf({ caller }: Pick<ApiCall, 'caller'>): Invocation | undefined {
    if (caller.environmentId === undefined || !this.#options.workers.includes(caller.name)) return undefined
    return this.#current.get(caller.environmentId)
  }
}

function increment(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
