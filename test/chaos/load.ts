import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import type { PlannedWrite } from './protocol.js'

/**
 * Mixed into the seed. The load has its own random sequence, so that the number of transactions can't affect the plan.
 */
const SEED_SALT = 0x10ad

const EVENTS_PER_ACCOUNT = 15
const MIN_ACCOUNTS = 4
const MAX_ACCOUNTS = 60

const SCHEDULED_SHARE = 0.2
const STUBBORN_SHARE = 0.02
const MAX_DELAY_SECONDS = 240

/** Generates the transactions to write. Most have one to four events for a random account, and some have a reminder. */
export class Load {
  readonly #random: () => number
  readonly #accounts: number
  #reminders = 0

  constructor(seed: number, events: number) {
    this.#random = seededRandom(seed ^ SEED_SALT)
    this.#accounts = Math.min(MAX_ACCOUNTS, Math.max(MIN_ACCOUNTS, Math.round(events / EVENTS_PER_ACCOUNT)))
  }

  /** Returns transactions that contain exactly this many events in total. */
  take(events: number): PlannedWrite[] {
    const writes: PlannedWrite[] = []
    for (let left = events; left > 0;) {
      const write = this.#next(left)
      writes.push(write)
      left -= write.events
    }
    return writes
  }

  /** Returns a transaction with one poison event. */
  poison(role: 'broken' | 'refused'): PlannedWrite {
    return { aggregateId: this.#account(), events: 1, role }
  }

  #next(most: number): PlannedWrite {
    if (this.#random() < SCHEDULED_SHARE) {
      this.#reminders += 1
      const dueInSeconds = 1 + Math.floor(this.#random() * MAX_DELAY_SECONDS)
      return { aggregateId: `reminder-${this.#reminders}`, events: 1, dueInSeconds, role: 'usual' }
    }
    const events = Math.min(most, 1 + Math.floor(this.#random() * 4))
    const role = this.#random() < STUBBORN_SHARE ? 'stubborn' : 'usual'
    return { aggregateId: this.#account(), events, role }
  }

  #account(): string {
    return `account-${Math.floor(this.#random() * this.#accounts)}`
  }
}
