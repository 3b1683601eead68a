// Effects outside DynamoDB, such as emails or payments, cannot commit with the inbox. So each try has three steps:
//
// 1. Claim the event's record. Stop if the event is done, is in progress elsewhere, or was first tried too long ago.
// 2. Run the handler. If the process dies now, the event is tried again once that invocation has timed out.
// 3. Record that the event is done (completion.ts). The work that the handler has passed to `save` commits with that.
//
// A provider forgets an idempotency key, so a late try could repeat the effect. The claim is the one place that every
// try passes, however its message was sent, and so the claim decides that. An operator's `--include-old` lets the time
// start again. The record remembers that consent, so it works once, however often its message is delivered.

import { randomUUID } from 'node:crypto'
import { NoTurn } from '../../errors.js'
import { ambientCause } from '../../event/context.js'
import { AlreadyInProgress, RetryTooLate } from '../errors/handler-errors.js'
import { collectWork, type SavedWork } from '../handler/save.js'
import type { Lock, Locked } from '../inbox/effect-records.js'
import type { Handled } from '../inbox/transactional-inbox.js'
import { includedAtOf } from '../message/sent-again.js'
import { isLastTry } from '../queue/retry-schedule.js'
import { Completion, type EffectParts } from './completion.js'
import type { Effects } from './effects.js'
import type { EventTry, Queued } from './event-try.js'
import { isUntried, wasTried } from './was-tried.js'

/** The last try is due at `giveUpAfter`. It may come this much later. */
const MAX_LATE_SECONDS = 15 * 60

/** For `effects: 'outside'`. */
export class OutsideEffects implements Effects {
  readonly #parts: EffectParts
  readonly #completion: Completion
  #canCommit = false

  constructor(parts: EffectParts) {
    this.#parts = parts
    this.#completion = new Completion(parts)
  }

  /** @throws whatever the handler or its saved work throws, AlreadyInProgress, RetryTooLate, the SDK's error */
  run(eventTry: EventTry): Promise<Handled> {
    return ambientCause.run({ ...eventTry.cause, hasOutsideEffects: true }, () => this.#run(eventTry))
  }

  async #run(eventTry: EventTry): Promise<Handled> {
    const { records, clock } = this.#parts
    const { metadata, invocation, queued } = eventTry
    if (!this.#canCommit) await this.#assertCanCommit()
    const now = clock.now()
    const until = now + invocation.getRemainingTimeInMillis()
    const { eventId, eventType } = metadata
    const lock = { eventId, eventType, token: randomUUID(), claimedAt: now, until }
    const answer = await records.claim(lock)
    if (answer.kind === 'done') return { kind: 'duplicate' }
    if (answer.kind === 'inProgress') throw new AlreadyInProgress()
    const claim = await this.#useConsent(lock, answer, queued)
    try {
      const work = await this.#callHandler(eventTry, lock, claim)
      if (work !== undefined) return await this.#completion.save(lock, work, eventTry)
    } catch (error) {
      // The first error decides what happens to the message. A lock that stays expires with the invocation.
      await this.#release(eventTry, lock, claim, error).catch(() => undefined)
      throw error
    }
    await this.#completion.complete(lock, invocation)
    return { kind: 'handled' }
  }

  /** A lazy outbox reads its variables at its first transaction, which must not come after a real charge. This sends nothing. */
  async #assertCanCommit(): Promise<void> {
    await this.#parts.transact(async () => undefined)
    this.#canCommit = true
  }

  /** Returns the claim with the tries that count. A young event uses its consent up too, or its retries could outlast the key unasked. */
  async #useConsent(lock: Lock, claim: Locked, queued: Queued | undefined): Promise<Locked> {
    const { earlier } = claim
    const includedAt = (queued && includedAtOf(queued.record)) ?? 0
    if (includedAt <= (earlier?.includedAt ?? 0)) return claim
    const isOld = secondsSinceFirstTry(lock, claim) >= giveUpSeconds(queued)
    const tries = { includedAt, firstTriedAt: isOld ? undefined : earlier?.firstTriedAt }
    await this.#parts.records.update(lock, tries)
    return { ...claim, earlier: tries }
  }

  /** Returns what the handler has passed to `save`, if anything. */
  #callHandler(eventTry: EventTry, lock: Lock, claim: Locked): Promise<SavedWork | undefined> {
    const { metadata, event, queued, onLate } = eventTry
    const seconds = secondsSinceFirstTry(lock, claim)
    if (seconds > giveUpSeconds(queued) + MAX_LATE_SECONDS) throw new RetryTooLate()
    // A redriven or duplicate message is younger than its event's first try.
    if (queued !== undefined && seconds > queued.counted.secondsSinceFirstTry)
      queued.counted = { ...queued.counted, secondsSinceFirstTry: seconds }
    eventTry.noteEarlierTries({
      wasTried: wasTried(eventTry, claim, lock.claimedAt - this.#parts.table.ttlSeconds * 1_000),
      isLastTry: queued?.schedule && isLastTry(queued.schedule, queued.counted),
    })
    return collectWork((save) => eventTry.callHandler(event, save), { event: metadata, onLate })
  }

  /** Waiting for a turn is no try, and starts no deadline. Nor does a pause, although its call has reached the provider. */
  #release(eventTry: EventTry, lock: Lock, claim: Locked, error: unknown): Promise<void> {
    const { records } = this.#parts
    const { earlier } = claim
    if (!(error instanceof NoTurn))
      return records.release(lock, { ...earlier, firstTriedAt: earlier?.firstTriedAt ?? lock.claimedAt })
    if (error.askedSeconds !== undefined) return records.release(lock, earlier ?? {})
    return isUntried(eventTry, claim) ? records.releaseAfterWait(lock) : records.release(lock, earlier)
  }
}

function secondsSinceFirstTry({ claimedAt }: Lock, { earlier }: Locked): number {
  return (claimedAt - (earlier?.firstTriedAt ?? claimedAt)) / 1_000
}

/** Without a schedule, no try is too late. */
function giveUpSeconds(queued: Queued | undefined): number {
  return queued?.schedule?.giveUpSeconds ?? Number.POSITIVE_INFINITY
}
