import type { ApiCall, GatewayResponse, Next } from 'serverless-outbox/local'
import { lookedUpIds, markedId, sentEventIds } from './calls.js'
import type { OutageSetup } from './outages/set-up.js'

/** How often each cause of a duplicate applied to one event. */
interface Causes {
  /** Calls that were accepted, but whose response never reached the caller. */
  lostResponses: number
  /** Workers that were killed while they held its record. */
  kills: number
  /** Invocations that could not mark it after it was accepted. */
  failedMarks: number
  /** Times that a worker took it while another worker held it. */
  twoWorkers: number
}

interface Invocation {
  readonly environmentId: string
  readonly functionName: string
  /** The events that it has looked up. They count as in flight until it ends. */
  readonly holds: Set<string>
  /** The events that were accepted, but whose marks have failed so far. */
  readonly unmarked: Set<string>
}

/**
 * Counts the causes of duplicates that docs/guarantees.md allows, for each event, from the calls and their responses.
 * Create it before you add interceptors that break calls, so that it sees what the callers see. It cannot see what
 * `cloud.faults` does, because those faults apply before any interceptor.
 */
export class DuplicateCauses {
  readonly #setup: OutageSetup
  readonly #causes = new Map<string, Causes>()
  readonly #accepted = new Map<string, number>()
  /** The running invocations, by request ID. */
  readonly #running = new Map<string, Invocation>()
  readonly #killed = new Set<string>()

  constructor(setup: OutageSetup) {
    this.#setup = setup
    const { cloud } = setup
    cloud.intercept((call, next, signal) => this.#watch(call, next, signal))
    cloud.listen({
      onInvocation: (change) => {
        if (change.kind === 'begin') {
          const { environmentId = '', functionName } = change
          const invocation = { environmentId, functionName, holds: new Set(), unmarked: new Set() }
          this.#running.set(change.requestId, invocation as Invocation)
        } else if (change.kind === 'end') this.#end(change.requestId)
      },
      onEvent: ({ detailText }) => {
        for (const eventId of sentEventIds({ input: { Entries: [{ Detail: detailText }] } }))
          add(this.#accepted, eventId)
      },
    })
  }

  /** Kills all workers of a function, and counts the kill for each event that they hold. */
  async kill(functionPath: string): Promise<void> {
    const { cloud } = this.#setup
    for (const { functionName, environmentId, holds } of this.#running.values()) {
      if (functionName !== cloud.physicalId(functionPath) || this.#killed.has(environmentId)) continue
      this.#killed.add(environmentId)
      for (const eventId of holds) this.#of(eventId).kills += 1
    }
    await cloud.kill(functionPath)
  }

  /** Returns how often the bus accepted the event. */
  accepted(eventId: string): number {
    return this.#accepted.get(eventId) ?? 0
  }

  causes(eventId: string): Causes {
    return this.#of(eventId)
  }

  /** Returns the events that have more duplicates than causes. */
  unexplained(): readonly string[] {
    return [...this.#accepted].flatMap(([eventId, times]) => {
      const { lostResponses, kills, failedMarks, twoWorkers } = this.#of(eventId)
      return times > 1 + lostResponses + kills + failedMarks + twoWorkers ? [eventId] : []
    })
  }

  async #watch(call: ApiCall, next: Next, signal: AbortSignal): Promise<GatewayResponse> {
    const { operation, caller } = call
    const invocation = [...this.#running.values()].find(
      ({ environmentId }) => environmentId === caller.environmentId,
    )
    if (invocation === undefined) return next()
    if (operation === 'BatchGetItem') this.#hold(invocation, lookedUpIds(call))
    if (operation === 'PutEvents') return this.#put(call, next, signal, invocation)
    if (operation === 'BatchExecuteStatement') return this.#mark(call, next, invocation)
    return next()
  }

  #hold(invocation: Invocation, eventIds: readonly string[]): void {
    for (const eventId of eventIds) {
      const others = [...this.#running.values()].filter((one) => one !== invocation)
      if (!invocation.holds.has(eventId) && others.some(({ holds }) => holds.has(eventId)))
        this.#of(eventId).twoWorkers += 1
      invocation.holds.add(eventId)
    }
  }

  async #put(
    call: ApiCall,
    next: Next,
    signal: AbortSignal,
    { environmentId }: Invocation,
  ): Promise<GatewayResponse> {
    const eventIds = sentEventIds(call)
    const before = eventIds.map((eventId) => this.accepted(eventId))
    const countLostResponse = (): void => {
      if (this.#killed.has(environmentId)) return
      for (const [index, eventId] of eventIds.entries())
        if (this.accepted(eventId) > (before[index] ?? 0)) this.#of(eventId).lostResponses += 1
    }
    try {
      const response = await next()
      if (response.statusCode !== 200 || signal.aborted) countLostResponse()
      return response
    } catch (error) {
      countLostResponse()
      throw error
    }
  }

  async #mark(call: ApiCall, next: Next, { unmarked }: Invocation): Promise<GatewayResponse> {
    const statements = Array.isArray(call.input['Statements']) ? call.input['Statements'] : []
    const marks = statements.map(markedId)
    for (const eventId of marks) if (eventId !== undefined) unmarked.add(eventId)
    const response = await next()
    const { Responses: results = [] } = JSON.parse(response.body.toString()) as {
      readonly Responses?: readonly { readonly Error?: { readonly Code?: string } }[]
    }
    for (const [index, eventId] of marks.entries()) {
      const result = results[index]
      const isDone =
        result !== undefined && (result.Error?.Code ?? 'ConditionalCheckFailed') === 'ConditionalCheckFailed'
      if (eventId !== undefined && isDone) unmarked.delete(eventId)
    }
    return response
  }

  #end(requestId: string): void {
    const invocation = this.#running.get(requestId)
    this.#running.delete(requestId)
    if (invocation === undefined || this.#killed.has(invocation.environmentId)) return
    for (const eventId of invocation.unmarked) this.#of(eventId).failedMarks += 1
  }

  #of(eventId: string): Causes {
    const known = this.#causes.get(eventId) ?? { lostResponses: 0, kills: 0, failedMarks: 0, twoWorkers: 0 }
    this.#causes.set(eventId, known)
    return known
  }
}

function add(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
