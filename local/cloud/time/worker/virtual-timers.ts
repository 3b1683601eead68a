import { AsyncResource } from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import promises from 'node:timers/promises'
import { promisify } from 'node:util'
import { getSharedTestTime } from '../test-time.js'

type Callback = (...args: unknown[]) => void

interface WaitOptions {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

const REAL = { setTimeout: timers.setTimeout, clearTimeout: timers.clearTimeout }
const TEST_TIME: Float64Array | undefined = getSharedTestTime()

/**
 * Runs this thread's timers on the local cloud's clock. When the clock moves forward, the timers that are due fire.
 * Node's internal timers, such as those of sockets, still use real time.
 */
export class VirtualTimers {
  readonly #now: () => number
  readonly #onWake: () => void
  readonly #pending = new Map<number, VirtualTimeout>()
  #stopsAtEveryTimer = 0

  /** @param onWake is called when a timer fires under a test's time, which must then stand still again */
  constructor(now: () => number, onWake: () => void) {
    this.#now = now
    this.#onWake = onWake
  }

  /** The due time of the earliest timer that the clock must stop at. Undefined if there is none. */
  earliest(): number | undefined {
    const dues = [...this.#pending.values()]
      .filter((timer) => timer.counts || this.#stopsAtEveryTimer > 0)
      .map(({ due }) => due)
    return dues.length === 0 ? undefined : Math.min(...dues)
  }

  /** Makes the clock stop even at the timers on which `unref` was called. Returns a function that ends this. */
  stopAtEveryTimer(): () => void {
    this.#stopsAtEveryTimer += 1
    return () => {
      this.#stopsAtEveryTimer -= 1
    }
  }

  /** Call this after time was moved. The timers that are due then fire in order. */
  jumped(): void {
    const inOrder = [...this.#pending.values()].sort((a, b) => a.due - b.due)
    for (const timer of inOrder) timer.arm()
  }

  /** Replaces the functions that make timers, in the globals and in Node's modules. */
  install(): void {
    const setVirtualTimeout = (callback: Callback, delay?: number, ...args: unknown[]): VirtualTimeout =>
      this.#add(() => callback(...args), delay, false)
    const setVirtualInterval = (callback: Callback, delay?: number, ...args: unknown[]): VirtualTimeout =>
      this.#add(() => callback(...args), delay, true)
    const clear = (timer: unknown): void => this.#clear(timer)
    const wait = (delay?: number, value?: unknown, options?: WaitOptions): Promise<unknown> =>
      this.#wait(delay, value, options)
    const repeat = (delay?: number, value?: unknown, options?: WaitOptions): AsyncGenerator<unknown> =>
      this.#repeat(delay, value, options)
    Object.defineProperty(setVirtualTimeout, promisify.custom, { value: wait })
    const replaced = {
      setTimeout: setVirtualTimeout,
      setInterval: setVirtualInterval,
      clearTimeout: clear,
      clearInterval: clear,
    }
    Object.assign(globalThis, replaced)
    Object.assign(timers, replaced)
    Object.assign(promises, { setTimeout: wait, setInterval: repeat })
    Object.assign(promises.scheduler, { wait })
    Object.assign(AbortSignal, { timeout: (delay: number) => this.#abortSignal(delay) })
    syncBuiltinESMExports()
  }

  #add(callback: () => void, delay = 1, repeats: boolean): VirtualTimeout {
    const timer = new VirtualTimeout(callback, delay, repeats, {
      real: REAL,
      now: this.#now,
      pending: this.#pending,
      onWake: this.#onWake,
    })
    timer.arm()
    return timer
  }

  #clear(timer: unknown): void {
    if (timer instanceof VirtualTimeout) timer.close()
    else if (typeof timer === 'number' || typeof timer === 'string') this.#pending.get(Number(timer))?.close()
    else if (typeof timer === 'object' && timer !== null) Reflect.apply(REAL.clearTimeout, undefined, [timer])
  }

  #wait(
    delay: number | undefined,
    value: unknown,
    { signal, ref = true }: WaitOptions = {},
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        timer.close()
        reject(aborted(signal))
      }
      const timer = this.#add(
        () => {
          signal?.removeEventListener('abort', abort)
          resolve(value)
        },
        delay,
        false,
      )
      // The timer does not keep the process alive, but the clock must still stop at it because code awaits it.
      if (!ref) timer.release()
      if (signal?.aborted === true) abort()
      else signal?.addEventListener('abort', abort, { once: true })
    })
  }

  async *#repeat(delay: number | undefined, value: unknown, options?: WaitOptions): AsyncGenerator<unknown> {
    let due = 0
    let woken = (): void => {}
    const timer = this.#add(
      () => {
        due += 1
        woken()
      },
      delay,
      true,
    )
    const abort = (): void => woken()
    if (options?.ref === false) timer.unref()
    options?.signal?.addEventListener('abort', abort)
    try {
      for (;;) {
        if (options?.signal?.aborted === true) throw aborted(options.signal)
        if (due > 0) {
          due -= 1
          yield value
        } else {
          await new Promise<void>((resolve) => {
            woken = resolve
          })
        }
      }
    } finally {
      options?.signal?.removeEventListener('abort', abort)
      timer.close()
    }
  }

  #abortSignal(delay: number): AbortSignal {
    const controller = new AbortController()
    this.#add(
      () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      delay,
      false,
    ).release()
    return controller.signal
  }
}

function aborted(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason })
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

interface TimerEnvironment {
  readonly real: Pick<typeof timers, 'setTimeout' | 'clearTimeout'>
  /** Milliseconds since the epoch, in the local cloud's time. */
  readonly now: () => number
  readonly pending: Map<number, VirtualTimeout>
  readonly onWake: () => void
}

/** Node's longest delay. A timer with a longer one fires after a millisecond. */
const LONGEST = 2 ** 31 - 1

let lastId = 0

/**
 * The object that `setTimeout` returns. It has the same members as Node's `Timeout`.
 * https://nodejs.org/api/timers.html#class-timeout
 */
class VirtualTimeout {
  readonly #callback: () => void
  readonly #delay: number
  readonly #repeats: boolean
  readonly #environment: TimerEnvironment
  readonly #id: number
  /** The creator's asynchronous context. The real timer loses it when it is set again after time was moved. */
  readonly #context = new AsyncResource('VirtualTimeout')
  #due: number
  #armed: NodeJS.Timeout | undefined
  #ref = true
  #counts = true

  constructor(callback: () => void, delay: number, repeats: boolean, environment: TimerEnvironment) {
    this.#callback = callback
    this.#delay = delay >= 1 && delay <= LONGEST ? Math.trunc(delay) : 1
    this.#repeats = repeats
    this.#environment = environment
    lastId += 1
    this.#id = lastId
    this.#due = environment.now() + this.#delay
    environment.pending.set(this.#id, this)
  }

  /** Milliseconds since the epoch. */
  get due(): number {
    return this.#due
  }

  /** Whether the clock must stop at this timer when it is moved forward. */
  get counts(): boolean {
    return this.#counts
  }

  /** Sets the underlying real timer. It must be set again after time is moved. */
  arm(): void {
    const { real, now } = this.#environment
    if (this.#armed !== undefined) real.clearTimeout(this.#armed)
    this.#armed = real.setTimeout(() => this.#fire(), Math.max(0, this.#due - now()))
    if (!this.#ref) this.#armed.unref()
  }

  ref(): this {
    this.#ref = true
    this.#counts = true
    this.#armed?.ref()
    return this
  }

  unref(): this {
    this.#counts = false
    return this.release()
  }

  /**
   * Stops the timer from keeping the process alive, but the clock still stops at it. `AbortSignal.timeout` uses this.
   */
  release(): this {
    this.#ref = false
    this.#armed?.unref()
    return this
  }

  hasRef(): boolean {
    return this.#ref
  }

  refresh(): this {
    this.#due = this.#environment.now() + this.#delay
    this.#environment.pending.set(this.#id, this)
    this.arm()
    return this
  }

  close(): this {
    const { real, pending } = this.#environment
    pending.delete(this.#id)
    if (this.#armed !== undefined) real.clearTimeout(this.#armed)
    this.#armed = undefined
    return this
  }

  [Symbol.toPrimitive](): number {
    return this.#id
  }

  #fire(): void {
    // A test's time may have stood still since the real timer was set.
    if (TEST_TIME !== undefined && this.#environment.now() < this.#due) {
      this.arm()
      return
    }
    if (TEST_TIME !== undefined) this.#environment.onWake()
    if (this.#repeats) this.refresh()
    else this.close()
    this.#context.runInAsyncScope(this.#callback)
  }
}
