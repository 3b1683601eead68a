import type { Calls } from '../aws/calls.js'
import type { EventRecord } from '../checks/event-record.js'
import type { Observer } from '../checks/observer.js'
import { seeded } from '../random.js'
import type { Environment } from './environment.js'

export type Role = 'writer' | 'relay' | 'sweeper' | 'redrive'

/** EventBridge's result for one entry. */
export type EntryResult = 'accepted' | 'malformed' | 'refused' | 'denied' | 'internal' | 'throttled'

/** One Lambda invocation, or one transaction of a writer. */
export class Worker {
  readonly name: string
  readonly role: Role
  /** Milliseconds since the epoch. */
  readonly deadline: number
  state: 'running' | 'done' | 'dead' = 'running'
  /** A slow worker's calls are released less often. */
  readonly isSlow: boolean
  /** Whether Lambda has stopped waiting for it, because it responded, died, timed out or was frozen. */
  isOver = false
  /** The events that it has taken and not settled yet. */
  readonly holds: Set<EventRecord> = new Set()
  /** The events that it knows EventBridge has accepted. */
  readonly accepted: Set<EventRecord> = new Set()
  /** The last result that it received for each event. */
  readonly entryResults: Map<EventRecord, EntryResult> = new Map()
  /** For a redrive, the `deathId` of each of its messages. */
  readonly messages: Set<string> = new Set()

  constructor(role: Role, number: number, deadline: number, isSlow: boolean) {
    this.name = `${role} ${number}`
    this.role = role
    this.deadline = deadline
    this.isSlow = isSlow
  }
}

/** The share of workers that are slow. */
const SLOW_SHARE = 0.15

interface Invocation {
  readonly environment: Environment
  /** Reports to Lambda that the invocation will not respond. */
  readonly failed: () => void
}

/** Tracks the running workers, and the ways in which they stop. */
export class Workers {
  readonly running: Worker[] = []
  readonly #invocations = new Map<Worker, Invocation>()
  readonly #observer: Observer
  readonly #calls: Calls
  readonly #now: () => number
  #created = 0

  constructor(observer: Observer, calls: Calls, now: () => number) {
    this.#observer = observer
    this.#calls = calls
    this.#now = now
  }

  create(role: Role, timeout: number): Worker {
    this.#created += 1
    return new Worker(role, this.#created, this.#now() + timeout, seeded.next() < SLOW_SHARE)
  }

  start(worker: Worker, environment: Environment, failed: () => void): void {
    environment.worker = worker
    this.running.push(worker)
    this.#invocations.set(worker, { environment, failed })
  }

  /** The worker finished. Returns true if Lambda is still waiting for its response. */
  finish(worker: Worker): boolean {
    worker.state = 'done'
    this.#observer.ended(worker)
    this.#remove(worker)
    const isAwaited = !worker.isOver
    worker.isOver = true
    return isAwaited
  }

  /** Kills the worker's process, wherever it is. */
  kill(worker: Worker): void {
    if (worker.state !== 'running') return
    worker.state = 'dead'
    this.#observer.count(`killed ${worker.role}`)
    this.#observer.died(worker)
    this.#calls.orphan(worker)
    this.abandon(worker)
    this.#remove(worker)
  }

  /** Lambda stops waiting, but the process keeps running. Its environment is not reused. */
  abandon(worker: Worker): void {
    const invocation = this.#invocations.get(worker)
    if (invocation !== undefined) invocation.environment.isRetired = true
    if (worker.isOver) return
    worker.isOver = true
    invocation?.failed()
  }

  #remove(worker: Worker): void {
    this.running.splice(this.running.indexOf(worker), 1)
    this.#invocations.delete(worker)
  }
}
