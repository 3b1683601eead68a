import type { EventRecord } from '../checks/event-record.js'
import type { Calls } from '../aws/calls.js'
import { chance } from '../random.js'
import type { Environment } from './environment.js'
import type { Ledger } from '../checks/observer.js'

export type Role = 'writer' | 'relay' | 'sweeper' | 'redrive'

/** What EventBridge said of an entry. */
export type Answer = 'accepted' | 'malformed' | 'refused' | 'denied' | 'internal' | 'throttled'

/** One invocation, or one call of a writer. */
export class Worker {
  readonly name: string
  readonly role: Role
  /** Milliseconds since the epoch. */
  readonly deadline: number
  state: 'running' | 'done' | 'dead' = 'running'
  /** Others are mostly faster. */
  readonly isSlow: boolean
  /** The platform waits for it no more: it has answered, died, timed out, or was replaced. */
  isOver = false
  /** Events that it has taken and has not settled yet. */
  readonly holds: Set<EventRecord> = new Set()
  /** Events of which it knows that EventBridge accepted them. */
  readonly accepted: Set<EventRecord> = new Set()
  /** The last answers that reached it. */
  readonly answers: Map<EventRecord, Answer> = new Map()
  /** Of a redrive: what its messages name, as `nameOfDeath` does. */
  readonly messages: Set<string> = new Set()

  constructor(role: Role, number: number, deadline: number, isSlow: boolean) {
    this.name = `${role} ${number}`
    this.role = role
    this.deadline = deadline
    this.isSlow = isSlow
  }
}


/** So many workers are slow. */
const SLOW = 0.15

interface Post {
  readonly environment: Environment
  /** Tells the platform that there will be no answer. */
  readonly failed: () => void
}

/** Everybody who works, and how a process ends. */
export class Staff {
  readonly running: Worker[] = []
  readonly #posts = new Map<Worker, Post>()
  readonly #ledger: Ledger
  readonly #calls: Calls
  readonly #now: () => number
  #hired = 0

  constructor(ledger: Ledger, calls: Calls, now: () => number) {
    this.#ledger = ledger
    this.#calls = calls
    this.#now = now
  }

  hire(role: Role, timeout: number): Worker {
    this.#hired += 1
    return new Worker(role, this.#hired, this.#now() + timeout, chance.next() < SLOW)
  }

  begin(worker: Worker, environment: Environment, failed: () => void): void {
    environment.worker = worker
    this.running.push(worker)
    this.#posts.set(worker, { environment, failed })
  }

  /** True when the platform still waits for the answer. */
  end(worker: Worker): boolean {
    worker.state = 'done'
    this.#ledger.ended(worker)
    this.#leave(worker)
    const isHeard = !worker.isOver
    worker.isOver = true
    return isHeard
  }

  /** The process is gone in the midst of what it did. */
  kill(worker: Worker): void {
    if (worker.state !== 'running') return
    worker.state = 'dead'
    this.#ledger.count(`killed ${worker.role}`)
    this.#ledger.died(worker)
    this.#calls.orphan(worker)
    this.abandon(worker)
    this.#leave(worker)
  }

  /** The platform waits no longer, but the process goes on; it is not used again. */
  abandon(worker: Worker): void {
    const post = this.#posts.get(worker)
    if (post !== undefined) post.environment.isRetired = true
    if (worker.isOver) return
    worker.isOver = true
    post?.failed()
  }

  #leave(worker: Worker): void {
    this.running.splice(this.running.indexOf(worker), 1)
    this.#posts.delete(worker)
  }
}
