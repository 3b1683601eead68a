import { type ApiCall, ConnectionReset, type Interceptor, type LocalCloud } from 'serverless-outbox/local'
import { entriesOf } from '../calls.js'

/** A place in the scenario at which a function is killed. */
interface CrashPoint {
  /** The function's logical ID. */
  readonly functionId: string
  /** The call's operation and purpose. */
  readonly label: string
  /** Which of the calls with this label, counted from 1. */
  readonly nth: number
  /** Before the service gets the call, or after the call took effect. */
  readonly when: 'before' | 'after'
}

interface Invocation {
  readonly functionId: string
  /** How many of the outbox's events it has sent so far. */
  sent: number
}

/** Counts the functions' calls during a run of the scenario, and kills a function at a given crash point. */
export class Crasher {
  readonly #cloud: LocalCloud
  readonly #counts = new Map<string, number>()
  /** Each environment's latest invocation in this run. */
  readonly #invocations = new Map<string | undefined, Invocation>()
  /** The invocations that the crash ended. Their counts can still rise, because a call may have been on its way. */
  #killed: readonly Invocation[] = []
  #point: CrashPoint | undefined

  constructor(cloud: LocalCloud) {
    this.#cloud = cloud
    cloud.listen({
      onInvocation: (change) => {
        if (change.kind === 'begin') this.#invocations.delete(change.environmentId)
      },
    })
    cloud.intercept(this.#interceptor)
  }

  /** Resets the counts, and sets the crash point of the next run. */
  startRun(point?: CrashPoint): {
    readonly hasHappened: () => boolean
    /** How many duplicates the crash allows: one for each event that the function had sent, and may not have marked. */
    readonly bound: () => number
  } {
    this.#counts.clear()
    this.#point = point
    this.#invocations.clear()
    this.#killed = []
    return {
      hasHappened: () => this.#point === undefined,
      bound: () => this.#killed.reduce((sum, { sent }) => sum + sent, 0),
    }
  }

  /** Returns a point before and a point after each call of the last run. */
  allPoints(): readonly CrashPoint[] {
    return [...this.#counts].flatMap(([key, count]) => {
      const [functionId = '', label = ''] = key.split(' / ')
      return Array.from({ length: count }, (_, index) =>
        (['before', 'after'] as const).map((when) => ({ functionId, label, nth: index + 1, when })),
      ).flat()
    })
  }

  /** Returns the points of the first call of each kind. A read changes nothing, so the point before it is enough. */
  samplePoints(): readonly CrashPoint[] {
    return this.allPoints().filter(
      ({ nth, when, label }) =>
        nth === 1 && (when === 'before' || !/^(?:BatchGet|Get|Query|Scan|Describe)/.test(label)),
    )
  }

  readonly #interceptor: Interceptor = async (call, next) => {
    if (call.caller.kind !== 'function') return next()
    const invocation = this.#invocationOf(call)
    const point = this.#count(call)
    if (point?.when !== 'before') invocation.sent += entriesOf(call).length
    if (point === undefined) return next()
    this.#point = undefined
    // The function is killed even if the call fails.
    if (point.when === 'after') await next().catch(() => undefined)
    this.#killed = [...this.#invocations.values()].filter(({ functionId }) => functionId === point.functionId)
    await this.#cloud.kill(point.functionId)
    throw new ConnectionReset()
  }

  #invocationOf({ caller: { environmentId, name: functionId } }: ApiCall): Invocation {
    const invocation = this.#invocations.get(environmentId) ?? { functionId, sent: 0 }
    this.#invocations.set(environmentId, invocation)
    return invocation
  }

  /** Counts the call under each of its labels. Returns the crash point if this call reaches it. */
  #count(call: ApiCall): CrashPoint | undefined {
    const point = this.#point
    let isReached = false
    for (const label of callLabels(call)) {
      const key = `${call.caller.name} / ${label}`
      const count = (this.#counts.get(key) ?? 0) + 1
      this.#counts.set(key, count)
      isReached ||=
        point !== undefined && key === `${point.functionId} / ${point.label}` && count === point.nth
    }
    return isReached ? point : undefined
  }
}

/**
 * Labels a call with its operation and purpose. A call can have several labels: it may mark some rows as published,
 * hand others over, and mark a third as dead.
 */
function callLabels({ operation, input }: Pick<ApiCall, 'operation' | 'input'>): readonly string[] {
  const purposes = purposesOf[operation]?.(input) ?? []
  return purposes.length === 0
    ? [operation]
    : [...new Set(purposes)].map((purpose) => `${operation} ${purpose}`)
}

type Input = Readonly<Record<string, unknown>>

const purposesOf: Readonly<Record<string, (input: Input) => readonly string[]>> = {
  PutEvents: ({ Entries }) =>
    (Entries as readonly { readonly Source: string }[]).map(({ Source }) =>
      Source === 'guarantees' ? 'events' : 'heartbeat',
    ),
  BatchExecuteStatement: ({ Statements }) =>
    (Statements as readonly { readonly Statement: string }[]).map(({ Statement }) =>
      attributesIn(/ SET (.*?)(?: REMOVE | WHERE )/.exec(Statement)?.[1]),
    ),
  UpdateItem: ({ UpdateExpression }) => [
    attributesIn(/^SET (.*?)(?: REMOVE |$)/.exec(String(UpdateExpression))?.[1]),
  ],
  Query: ({ ExpressionAttributeValues: values }) => {
    const { S = '' } = (values as Readonly<Record<string, { readonly S?: string }>>)[':shard'] ?? {}
    return [S.slice(0, 1)]
  },
}

function attributesIn(assignments = ''): string {
  return (assignments.match(/[\w#]+(?="?\s*=)/g) ?? []).join(' ')
}
