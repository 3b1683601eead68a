import { type Claim, EffectRecords, type Lock, type Tries } from '../consumer/inbox/effect-records.js'
import { effectKey, type InboxTable } from '../consumer/inbox/inbox-store.js'
import type { Clock } from '../util/clock.js'
import { RECORDED_CONSUMER, type RecordedTable } from './recorded-table.js'

/**
 * Keeps the records of outside effects in memory. The recorder runs one invocation at a time, so they need no lock. The
 * record that commits with `save` is the real one, and goes to the recorded table.
 */
export class RecordedEffects extends EffectRecords {
  readonly #table: RecordedTable
  readonly #tries = new Map<string, Tries | undefined>()
  readonly #completed = new Set<string>()

  constructor(table: RecordedTable, inbox: InboxTable, clock: Clock) {
    super(table.client, RECORDED_CONSUMER, inbox, clock)
    this.#table = table
  }

  override async claim(lock: Lock): Promise<Claim> {
    if (await this.isDone(lock.eventId)) return { kind: 'done' }
    const earlier = this.#tries.get(lock.eventId)
    await this.update(lock, earlier ?? {})
    return { kind: 'locked', earlier }
  }

  override async update({ eventId, claimedAt }: Lock, tries: Tries): Promise<void> {
    this.#tries.set(eventId, { ...tries, firstTriedAt: tries.firstTriedAt ?? claimedAt })
  }

  override async release({ eventId }: Lock, tries: Tries | undefined): Promise<void> {
    this.#tries.set(eventId, tries)
  }

  override async complete({ eventId }: Lock): Promise<void> {
    if (this.#table.failures.length > 0) throw this.#table.failures.shift()
    this.#completed.add(eventId)
  }

  override async isDone(eventId: string): Promise<boolean> {
    const key = effectKey(RECORDED_CONSUMER, eventId, this.#table.keys)
    return this.#completed.has(eventId) || this.#table.hasInboxItem(key)
  }
}
