import type { Worker } from '../workers/workers.js'

export interface CallContext {
  readonly worker: Worker
  /** A bit mask of the entries that fail. It also selects the kind of error. */
  readonly failureBits: number
  /** Whether the response reaches the caller. */
  readonly getsResponse: boolean
  /** Whether the caller died before the call took effect. */
  readonly isOrphan: boolean
}

/** A worker's call to AWS, or a sleep. */
export interface CallSpec<T> {
  readonly name: string
  /** The events involved, for the history. */
  readonly about?: string
  /** Executes the call. The caller gets what this returns or throws. */
  readonly effect: (context: CallContext) => Promise<T> | T
  /** The error for the caller if the whole call fails. Without this, the call cannot fail. */
  readonly failure?: (failureBits: number) => Error
  /** When a sleep ends, in milliseconds since the epoch. */
  readonly wakesAt?: number
  /** Whether the call kills the caller's process. */
  readonly crashesCaller?: () => boolean
}

/** Suspends a call on behalf of the worker that is running in an environment. */
export interface CallGate {
  readonly suspend: <T>(spec: CallSpec<T>) => Promise<T>
}

/**
 * How a call fails. The caller gets an error in all three cases. A `refused` call has no effect, a `lost` one takes
 * effect immediately, and a `late` one takes effect later or never.
 */
export type Fault = 'none' | 'refused' | 'lost' | 'late'

export interface PendingCall {
  readonly worker: Worker
  readonly name: string
  /** Describes the call in the history. */
  readonly text: string
  readonly since: number
  readonly wakesAt?: number
  readonly canFail: boolean
  /** Whether the call is more than a read. */
  readonly isWrite: boolean
  readonly crashesCaller: () => boolean
  readonly release: (fault: Fault, failureBits: number) => Promise<void>
  readonly execute: (context: Omit<CallContext, 'worker'>) => Promise<void>
}

const READS: ReadonlySet<string> = new Set([
  'BatchGetItem',
  'DescribeEventBus',
  'GetEventSourceMapping',
  'Query',
  'Scan',
])

/** The calls that wait to be released, oldest first. They let the simulation control the order of all work. */
export class Calls {
  readonly pending: PendingCall[] = []
  /** Calls whose caller has given up or died. They can still take effect. */
  readonly inFlight: { readonly call: PendingCall; readonly isOrphan: boolean }[] = []
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  suspend<T>(worker: Worker, spec: CallSpec<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const release = async (fault: Fault, failureBits: number): Promise<void> => {
        this.#remove(call)
        if (fault === 'none' || spec.failure === undefined) {
          try {
            resolve(await spec.effect({ worker, failureBits, getsResponse: true, isOrphan: false }))
          } catch (error) {
            reject(error)
          }
          return
        }
        if (fault === 'lost') await execute({ failureBits, getsResponse: false, isOrphan: false })
        if (fault === 'late') this.inFlight.push({ call, isOrphan: false })
        reject(spec.failure(failureBits))
      }
      const execute = async (context: Omit<CallContext, 'worker'>): Promise<void> => {
        try {
          await spec.effect({ ...context, worker })
        } catch {
          // No caller is waiting for this error.
        }
      }
      const call: PendingCall = {
        worker,
        name: spec.name,
        text: `${worker.name}: ${spec.name}${spec.about === undefined ? '' : ` (${spec.about})`}`,
        since: this.#now(),
        wakesAt: spec.wakesAt,
        canFail: spec.failure !== undefined,
        isWrite: !READS.has(spec.name),
        crashesCaller: spec.crashesCaller ?? (() => false),
        release,
        execute,
      }
      this.pending.push(call)
    })
  }

  /** The worker has died, but its pending calls can still take effect. */
  orphan(worker: Worker): void {
    for (const call of this.pending.filter((candidate) => candidate.worker === worker)) {
      this.#remove(call)
      if (call.wakesAt === undefined) this.inFlight.push({ call, isOrphan: true })
    }
  }

  drop(call: PendingCall): void {
    this.#remove(call)
  }

  #remove(call: PendingCall): void {
    this.pending.splice(this.pending.indexOf(call), 1)
  }
}

/** An SDK command. */
interface Command {
  readonly input: object
}

/** A handler for each command, by the name of its class. */
export type Handlers = Readonly<Record<string, (input: never) => Promise<object>>>

/**
 * Returns a client whose requests go to the handlers. It inherits everything else from `client`, because a simulation
 * needs hundreds of clients and the SDK takes milliseconds to create one.
 */
export function stubClient<Client extends object>(client: Client, handlers: Handlers): Client {
  const send = async (command: Command): Promise<object> => {
    const { name } = command.constructor
    const handler = handlers[name] as ((input: object) => Promise<object>) | undefined
    if (handler === undefined) throw new TypeError(`The stubbed client has no handler for ${name}`)
    return handler(command.input)
  }
  return Object.assign(Object.create(client), { send })
}
