import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { setTimeout as realTimeout } from 'node:timers'
import { setImmediate as turn } from 'node:timers/promises'
import zlib from 'node:zlib'
import { installVirtualDate } from './virtual-date.js'
import { VirtualTimers } from './virtual-timers.js'

/** The resources that keep an idle thread alive: its timers, and the port to the main thread. */
const WAITING: ReadonlySet<string> = new Set(['Timeout', 'MessagePort'])
/** An open connection that is waiting for a response. Idle keep-alive connections do not count. */
const CONNECTION = 'TCPSocketWrap'
/** Milliseconds of real time between two idle checks. */
const IDLE_POLL_INTERVAL = 1

const realSetTimeout = realTimeout

/** The local cloud's time in this thread: `Date` and timers follow it. */
export class WorkerTime {
  readonly #timers: VirtualTimers
  readonly #threadPool: ThreadPoolWork = new ThreadPoolWork()
  readonly #heldCalls: Int32Array
  #report: ((due: number | undefined) => void) | undefined

  /**
   * @param offset shared with the main thread, see `installVirtualDate`
   * @param heldCalls one shared Int32: the number of open connections that get no response until time passes
   */
  constructor(offset: SharedArrayBuffer, heldCalls: SharedArrayBuffer) {
    this.#heldCalls = new Int32Array(heldCalls)
    installVirtualDate(new Float64Array(offset))
    this.#timers = new VirtualTimers(() => Date.now())
    this.#timers.install()
    this.#threadPool.install()
  }

  jumped(): void {
    this.#timers.jumped()
  }

  /**
   * Calls `report` once this thread is only waiting, with the time when its earliest timer is due. A new call replaces
   * the earlier one. Otherwise every invocation that never waits would leave one more loop polling.
   * @param looks how many checks in a row must find the thread waiting
   */
  async whenIdle(looks: () => number, report: (due: number | undefined) => void): Promise<void> {
    this.#report = report
    for (let seen = 0; this.#report === report; ) {
      await turn()
      await turn()
      const due = this.#timers.earliest()
      seen = this.#isWaiting() && (due === undefined || due > Date.now()) ? seen + 1 : 0
      if (seen >= looks()) return report(due)
      await new Promise((resolve) => realSetTimeout(resolve, IDLE_POLL_INTERVAL))
    }
  }

  #isWaiting(): boolean {
    if (this.#threadPool.inFlight > 0) return false
    const atWork = process.getActiveResourcesInfo().filter((resource) => !WAITING.has(resource))
    const held = Atomics.load(this.#heldCalls, 0)
    return atWork.length <= held && atWork.every((resource) => resource === CONNECTION)
  }
}

type Callable = (this: unknown, ...args: unknown[]) => unknown

/** Functions of node:crypto that work in another thread when they are given a callback. */
const WITH_CALLBACK = [
  'checkPrime',
  'generateKey',
  'generateKeyPair',
  'generatePrime',
  'hkdf',
  'pbkdf2',
  'randomBytes',
  'randomFill',
  'randomInt',
  'scrypt',
  'sign',
  'verify',
] as const

/**
 * Counts compression and cryptography in Node's thread pool, which `process.getActiveResourcesInfo` does not show. It
 * wraps those functions, because hooks on every asynchronous resource would make each of the function's promises ten
 * times slower.
 */
class ThreadPoolWork {
  #inFlight = 0

  get inFlight(): number {
    return this.#inFlight
  }

  install(): void {
    for (const name of WITH_CALLBACK) this.#replace(crypto, name, (original) => this.#withCallback(original))
    const subtle: object = Object.getPrototypeOf(crypto.webcrypto.subtle)
    for (const name of Object.getOwnPropertyNames(subtle)) {
      if (name !== 'constructor') this.#replace(subtle, name, (original) => this.#withPromise(original))
    }
    for (let streams: object = zlib.Gzip.prototype; streams !== Object.prototype; ) {
      for (const name of ['_transform', '_flush']) {
        if (Object.hasOwn(streams, name))
          this.#replace(streams, name, (original) => this.#withCallback(original))
      }
      // All compression formats share this base class, so stop here.
      if (Object.hasOwn(streams, '_transform')) break
      streams = Object.getPrototypeOf(streams)
    }
    syncBuiltinESMExports()
  }

  #replace(target: object, name: string, wrap: (original: Callable) => Callable): void {
    const original: unknown = Reflect.get(target, name)
    if (typeof original !== 'function') return
    const wrapped = wrap(original as Callable)
    // Copy the original's properties, including those that `util.promisify` looks for.
    Object.defineProperties(wrapped, Object.getOwnPropertyDescriptors(original))
    Object.defineProperty(target, name, { value: wrapped, configurable: true, writable: true })
  }

  #withCallback(original: Callable): Callable {
    const begin = (): (() => void) => this.#begin()
    return function wrapped(this: unknown, ...args: unknown[]): unknown {
      const callback = args.at(-1)
      if (typeof callback !== 'function') return Reflect.apply(original, this, args)
      const end = begin()
      const ended = function (this: unknown, ...results: unknown[]): unknown {
        end()
        return Reflect.apply(callback, this, results)
      }
      try {
        return Reflect.apply(original, this, [...args.slice(0, -1), ended])
      } catch (error) {
        end()
        throw error
      }
    }
  }

  #withPromise(original: Callable): Callable {
    const begin = (): (() => void) => this.#begin()
    return function wrapped(this: unknown, ...args: unknown[]): unknown {
      const end = begin()
      const result = Reflect.apply(original, this, args)
      void Promise.resolve(result).then(end, end)
      return result
    }
  }

  #begin(): () => void {
    this.#inFlight += 1
    let isOver = false
    return () => {
      if (!isOver) this.#inFlight -= 1
      isOver = true
    }
  }
}
