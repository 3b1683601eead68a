import { setMaxListeners } from 'node:events'
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import type { STSClient } from '@aws-sdk/client-sts'
import { CannotRun, type CheckContext, type ClientSettings, type SdkClient } from '../check.js'

/** The local cloud's clock. */
interface MovableClock {
  readonly now: () => number
  readonly advance: (milliseconds: number) => Promise<void>
}

interface CheckRunOptions {
  /** They also carry the clients' time limits and the proxy. */
  readonly settings: ClientSettings
  readonly signal: AbortSignal
  /** The run moves this clock forward whenever all checks are waiting. @default - real time */
  readonly localClock?: MovableClock
}

/** A new account runs only ten functions at once, so throttling is normal. */
export const MAX_ATTEMPTS = 8

/** Local sleeps end on a multiple of this, so that checks that poll wake up together. */
const STEP = 1000

/** The clients and the clock that all checks share, in all stacks. */
export class CheckRun {
  readonly #options: CheckRunOptions
  readonly #stop = new AbortController()
  readonly #signal: AbortSignal
  readonly #clients = new Map<unknown, SdkClient>()
  readonly #sleepers = new Set<{ readonly due: number; readonly wake: () => void }>()
  readonly #calls = new Set<Promise<unknown>>()
  #moving = false

  constructor(options: CheckRunOptions) {
    this.#options = options
    this.#signal = AbortSignal.any([options.signal, this.#stop.signal])
    setMaxListeners(0, this.#signal)
  }

  /** Call this once for each stack, and give the result to all of its checks. */
  context(outputs: Readonly<Record<string, string>>): CheckContext {
    return {
      client: (type) => this.#client(type),
      output: (name) => {
        const value = outputs[name]
        if (value === undefined) throw new CannotRun(`The stack has no output ${name}.`)
        return value
      },
      clock: { now: this.#options.localClock?.now ?? Date.now, sleep: (time) => this.#sleep(time) },
      signal: this.#signal,
    }
  }

  close(): void {
    this.#stop.abort(new CannotRun('The run has ended.'))
    for (const client of this.#clients.values()) client.destroy()
  }

  #client<Client extends SdkClient>(type: new (settings: ClientSettings) => Client): Client {
    const known = this.#clients.get(type)
    if (known !== undefined) return known as Client
    const settings = { maxAttempts: MAX_ATTEMPTS, ...this.#options.settings }
    const client = new type(settings)
    // The clients' middleware stacks differ only in their input and output types, which do not matter here.
    const stack = client.middlewareStack as STSClient['middlewareStack']
    stack.add((next) => (args) => this.#track(() => next(args)), { step: 'initialize', priority: 'high' })
    // This step runs for each attempt, so the SDK does not retry a call after the run has stopped.
    stack.add((next) => (args) => this.#unlessStopped(() => next(args)), { step: 'deserialize' })
    this.#clients.set(type, client)
    return client
  }

  #track<Result>(send: () => Promise<Result>): Promise<Result> {
    const call = this.#unlessStopped(send)
    this.#calls.add(call)
    return call.finally(() => this.#calls.delete(call))
  }

  #unlessStopped<Result>(work: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      // A new error each time, because the SDK adds its own fields and text to it.
      const stop = (): void => reject(new CannotRun('The run was stopped.'))
      if (this.#signal.aborted) return stop()
      this.#signal.addEventListener('abort', stop)
      work()
        .finally(() => this.#signal.removeEventListener('abort', stop))
        .then(resolve, reject)
    })
  }

  #sleep(milliseconds: number): Promise<void> {
    const { localClock } = this.#options
    if (localClock === undefined) return delay(Math.max(0, milliseconds), undefined, { signal: this.#signal })
    return this.#unlessStopped(
      () =>
        new Promise((wake) => {
          this.#sleepers.add({ due: Math.ceil((localClock.now() + milliseconds) / STEP) * STEP, wake })
          if (!this.#moving) this.#moveTime(localClock).catch((error: unknown) => this.#stop.abort(error))
        }),
    )
  }

  /** Advances the clock only while no call is in flight, so a slow machine cannot make a check miss its deadline. */
  async #moveTime(clock: MovableClock): Promise<void> {
    this.#moving = true
    while (this.#sleepers.size > 0 && !this.#signal.aborted) {
      await Promise.allSettled(this.#calls)
      await nextTurn()
      if (this.#calls.size > 0) continue
      const due = Math.min(...[...this.#sleepers].map((sleeper) => sleeper.due))
      await clock.advance(Math.max(0, due - clock.now()))
      for (const sleeper of this.#sleepers) {
        if (sleeper.due > clock.now()) continue
        this.#sleepers.delete(sleeper)
        sleeper.wake()
      }
    }
    this.#moving = false
  }
}

export interface Patience {
  /** Seconds until giving up. */
  readonly within: number
  /** Seconds between two attempts. @default 5 */
  readonly every?: number
}

/** Reads until `isDone` accepts the value or the time is up. Returns the last value in both cases. */
export async function poll<Value>(
  { clock }: CheckContext,
  { within, every = 5 }: Patience,
  read: () => Promise<Value>,
  isDone: (value: Value) => boolean,
): Promise<Value> {
  const deadline = clock.now() + within * 1000
  const interval = every * 1000
  for (;;) {
    const isLast = clock.now() >= deadline
    const value = await read()
    if (isDone(value) || isLast) return value
    // All checks poll at the same moments, so the local clock has to stop less often. Local sleeps are rounded up, so
    // aim for 1 ms before that moment.
    await clock.sleep(interval - (clock.now() % interval) - 1)
  }
}

export type Shared<Value> = (context: CheckContext) => Promise<Value>

/** For work whose result several checks need. It runs once for each stack, when the first check asks for it. */
export function shared<Value>(work: (context: CheckContext) => Value): (context: CheckContext) => Value {
  const results = new WeakMap<CheckContext, Value>()
  return (context) => {
    if (!results.has(context)) results.set(context, work(context))
    return results.get(context) as Value
  }
}

export type InTurn = <Result>(context: CheckContext, work: () => Promise<Result>) => Promise<Result>

/** Returns a function that runs work one piece at a time in each stack. A failure does not stop the next piece. */
export function oneAtATime(): InTurn {
  const queueOf = shared((): { last: Promise<unknown> } => ({ last: Promise.resolve() }))
  return (context, work) => {
    const queue = queueOf(context)
    const done = queue.last.then(work)
    queue.last = done.catch(() => undefined)
    return done
  }
}
