import { Socket } from 'node:net'
import { setTimeout as realTimeout } from 'node:timers'
import { setImmediate as turn } from 'node:timers/promises'
import { getSharedTestTime, isPaused } from '../test-time.js'
import { ThreadPoolWork } from './thread-pool-work.js'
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
   * @param onWake see `VirtualTimers`
   */
  constructor(offset: SharedArrayBuffer, heldCalls: SharedArrayBuffer, onWake: () => void) {
    this.#heldCalls = new Int32Array(heldCalls)
    installVirtualDate(new Float64Array(offset))
    this.#timers = new VirtualTimers(() => Date.now(), onWake)
    this.#timers.install()
    this.#threadPool.install()
    const testTime = getSharedTestTime()
    if (testTime !== undefined) pauseSocketTimeouts(testTime)
  }

  stopAtEveryTimer(): () => void {
    return this.#timers.stopAtEveryTimer()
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
    for (let seen = 0; this.#report === report;) {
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

/** A socket's timeout is one of Node's internal timers. If it ends while the test's time stands still, it starts again. */
function pauseSocketTimeouts(testTime: Float64Array): void {
  const { emit } = Socket.prototype
  Socket.prototype.emit = function (this: Socket, event: string | symbol, ...args: unknown[]): boolean {
    if (event !== 'timeout' || !isPaused(testTime)) return Reflect.apply(emit, this, [event, ...args])
    this.setTimeout(this.timeout ?? 0)
    return false
  }
}
