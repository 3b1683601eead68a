import { isOutboxError } from '../../errors.js'
import { handlerCommits } from '../../outbox/commit.js'
import { keyNamesOfTables } from '../../outbox/preflight.js'
import { wasOvertaken } from '../../outbox/run-work.js'
import type { PutAction, Transaction } from '../../outbox/transaction.js'
import { backoff } from '../../util/backoff.js'
import type { Clock } from '../../util/clock.js'
import type { Invocation } from '../message/invocation.js'
import type { Metadata } from '../message/message.js'
import {
  type EventOrder,
  eventOrder,
  missingBefore,
  type Position,
  positionBefore,
  positionOf,
  type Start,
} from '../message/order.js'
import type { Transact } from './effect-transactions.js'
import type { InboxStore, Remembered } from './inbox-store.js'
import { Lines, Turn } from './turns.js'

export interface TransactionalInboxOptions {
  readonly store: InboxStore
  readonly transact: Transact
  readonly clock: Clock
  /** From 0 (inclusive) to 1 (exclusive). */
  readonly random: () => number
  /** If false, no aggregate's position is read or written, and the effect gets no `order`. `holdFrom` needs true. */
  readonly keepsPositions: boolean
  /** If true, an inbox without positions records that, in case it has stored some before. @default false */
  readonly isDeployed?: boolean
  /** Holds an event back while earlier ones are missing. @default - every event is handled when it arrives */
  readonly holdFrom?: Start
  /** How often an effect may run if its own writes lose a race. @default 1 */
  readonly attempts?: number
}

/** The invocation that an event is part of, and the signal that aborts when the event's time is up. */
interface Running {
  readonly invocation: Invocation
  readonly signal: AbortSignal
}

/** `overtaken`: another worker has moved the aggregate's position. `lost`: a conflict, or the effect's own condition. */
type Race = { readonly kind: 'overtaken' | 'lost'; readonly error: unknown }

/** Runs the handler. A transactional inbox passes the transaction and the event's order. */
export type Effect = (tx?: Transaction, order?: EventOrder) => unknown

export type Handled =
  /** `breaksHold` means that the event was `old`, although the consumer has `hold`. */
  | { readonly kind: 'handled'; readonly order?: EventOrder; readonly breaksHold?: boolean }
  | { readonly kind: 'duplicate' }
  /** `missing` is human-readable text. `movedAt` is when the aggregate last advanced, if that is known. */
  | { readonly kind: 'early'; readonly missing: readonly string[]; readonly movedAt?: number }

/** Where an event stands. It has no `position` and no `order` if it has no version, or if the inbox keeps none. */
interface Standing extends Remembered {
  readonly position?: Position
  readonly order?: EventOrder
  /** The events that it must wait for. */
  readonly missing: readonly string[]
}

/** Workers compete to move a busy aggregate's position. In each round, one of them succeeds. */
const MAX_TRIES = 10
const BASE_DELAY = 25
const MAX_DELAY = 1_000
/** The waits between an effect's attempts stay short, because other events may be waiting for their turn. */
const MAX_ATTEMPT_DELAY = 100

/**
 * Runs an effect once per event. The effect's writes, the record that the event was handled, and the aggregate's
 * position all commit in one transaction.
 */
export class TransactionalInbox {
  readonly #options: TransactionalInboxOptions
  readonly #lines = new WeakMap<Invocation, Lines>()
  /** The key names of all tables whose keys have shown in a commit. */
  readonly #keys: Map<string, readonly string[]>
  #saidUnordered = false

  constructor(options: TransactionalInboxOptions) {
    this.#options = options
    this.#keys = keyNamesOfTables([], options.store.table)
  }

  get attempts(): number {
    return this.#options.attempts ?? 1
  }

  /**
   * @throws any error from the effect or the transaction (OutboxError or the SDK's). Nothing was written, unless only
   * the response was lost. The next delivery detects that case.
   */
  async handle(metadata: Metadata, effect: Effect, running?: Running): Promise<Handled> {
    const turn = running && this.#turnIn(running)
    let handled: Handled | undefined
    try {
      handled = await this.#commit(metadata, effect, turn)
      return handled
    } finally {
      turn?.end(handled?.kind === 'handled')
    }
  }

  #turnIn({ invocation, signal }: Running): Turn {
    const lines = this.#lines.get(invocation) ?? new Lines(() => invocation.timeForHandlers())
    this.#lines.set(invocation, lines)
    return new Turn(lines, signal)
  }

  /** Moves the aggregate's position past an event without recording it, so that a replay can still handle it. */
  pass(metadata: Metadata): Promise<Handled> {
    return this.#commit(metadata, undefined)
  }

  /** Whether the effect would run now: the event is neither handled nor early. @throws the SDK's error */
  async isDue(metadata: Metadata): Promise<boolean> {
    const { isHandled, missing } = await this.#read(metadata)
    return !isHandled && missing.length === 0
  }

  /**
   * For an event that has failed. If it would have started its aggregate, this stores the position just before it, so
   * that later events wait instead of starting the aggregate themselves.
   *
   * @throws the SDK's error, or OutboxError
   */
  async keepFirst(metadata: Metadata): Promise<void> {
    const { store, transact, clock, holdFrom } = this.#options
    if (holdFrom?.kind !== 'here' || metadata.eventIndex > 0) return
    const standing = await this.#read(metadata)
    const { isHandled, highest, position, order } = standing
    if (isHandled || position === undefined || order === 'old') return
    if (order !== 'first' && !(await this.#isOutOfDate(standing))) return
    const marks = { startedAt: clock.now(), mark: order === 'first' ? 'unstarted' : undefined } as const
    const put = store.moveTo(positionBefore(position), metadata, highest, undefined, marks)
    await transact(async (tx) => void tx.put(put)).catch((error) => {
      // Another event has started the aggregate meanwhile.
      if (!isOutboxError(error, 'CONDITION_FAILED')) throw error
    })
  }

  async #read(metadata: Metadata): Promise<Standing> {
    const { store, keepsPositions, holdFrom } = this.#options
    const position = keepsPositions ? positionOf(metadata) : undefined
    const remembered = await store.read(metadata.eventId, position && metadata)
    const { isHandled, highest, mark } = remembered
    if (position === undefined || isHandled) return { ...remembered, missing: [] }
    // An earlier event can still start the aggregate, as long as none is handled.
    const from = mark === 'unstarted' && eventOrder(highest, position) !== 'gap' ? undefined : highest
    let missing = holdFrom === undefined ? [] : missingBefore(from, position, holdFrom)
    if (missing.length > 0 && holdFrom?.kind === 'here' && (await this.#isOutOfDate(remembered)))
      missing = missingBefore(undefined, position, holdFrom)
    return { ...remembered, position, order: eventOrder(from, position), missing }
  }

  /** Whether the consumer may have passed over the events after this position, at a time when it did not wait for them. */
  async #isOutOfDate({ highest, mark, storedAt = 0 }: Remembered): Promise<boolean> {
    if (highest === undefined) return false
    return mark === 'unheld' || storedAt < ((await this.#options.store.unorderedAt()) ?? 0)
  }

  /** Once per process. If it fails, the next event tries again, and this one is handled all the same. */
  async #recordUnordered(): Promise<void> {
    const { store, transact, clock, keepsPositions, isDeployed } = this.#options
    if (keepsPositions || !isDeployed || this.#saidUnordered) return
    this.#saidUnordered = true
    await transact(async (tx) => void tx.put(store.recordUnordered(clock.now()))).catch(() => {
      this.#saidUnordered = false
    })
  }

  async #commit(metadata: Metadata, effect: Effect | undefined, turn?: Turn): Promise<Handled> {
    const { clock, random } = this.#options
    if (metadata.aggregateVersion !== undefined) await this.#recordUnordered()
    const limits = { overtaken: MAX_TRIES, lost: this.attempts }
    const races = { overtaken: 0, lost: 0 }
    const wait = (tries: number, cap: number) =>
      clock.sleep(backoff({ tries, base: BASE_DELAY, cap, random }))
    for (;;) {
      const handled = await this.#try(metadata, effect, turn)
      if (!('error' in handled)) return handled
      races[handled.kind] += 1
      if (races[handled.kind] >= limits[handled.kind]) throw handled.error
      if (handled.kind === 'overtaken') {
        turn?.end()
        await wait(races.overtaken, MAX_DELAY)
      } else {
        // The first race is usually lost to a neighbour, which has finished. Later ones are lost to other invocations.
        if (races.lost > 1) await wait(races.lost - 1, MAX_ATTEMPT_DELAY)
        turn?.keepForRerun()
      }
    }
  }

  async #try(
    metadata: Metadata,
    effect: Effect | undefined,
    turn: Turn | undefined,
  ): Promise<Handled | Race> {
    const { store, transact, clock, holdFrom } = this.#options
    const { isHandled, highest, movedAt, position, order, missing } = await this.#read(metadata)
    if (isHandled) return { kind: 'duplicate' }
    if (missing.length > 0) return { kind: 'early', missing, movedAt }
    // The inbox's own actions come first. DynamoDB reports failed conditions by position, so a duplicate is easy to tell
    // from the handler's own conditions.
    const actions: { readonly put: PutAction; readonly ifFailed: 'duplicate' | 'overtaken' }[] = []
    if (effect !== undefined)
      actions.push({ put: store.recordHandled(metadata, clock.now()), ifFailed: 'duplicate' })
    if (position !== undefined && order !== 'old')
      actions.push({ put: this.#move(position, metadata, highest), ifFailed: 'overtaken' })
    if (actions.length === 0) return { kind: 'handled', order }
    // A failed condition is identified by its index, but a transaction that the effect runs itself has the same
    // indexes. This flag shows that the error comes from our commit.
    let isOurs = false
    try {
      await transact(async (tx) => {
        for (const { put } of actions) tx.put(put)
        handlerCommits().set(tx, {
          inboxActions: actions.length,
          beforeSend: (table) => turn?.take(tx.actions, keyNamesOfTables(tx.actions, table, this.#keys)),
        })
        await effect?.(tx, order)
        isOurs = true
      })
      return { kind: 'handled', order, breaksHold: holdFrom !== undefined && order === 'old' }
    } catch (error) {
      if (!isOurs) throw error
      const failed = isOutboxError(error, 'CONDITION_FAILED') ? error.details.action : undefined
      const kind = actions[failed ?? -1]?.ifFailed
      if (kind === 'duplicate') return { kind }
      if (kind === 'overtaken') return { kind, error }
      if (wasOvertaken(error)) return { kind: 'lost', error }
      throw error
    }
  }

  #move(position: Position, metadata: Metadata, highest: Position | undefined): PutAction {
    const { store, clock, holdFrom } = this.#options
    if (holdFrom === undefined)
      return store.moveTo(position, metadata, highest, undefined, { mark: 'unheld' })
    if (highest !== undefined) return store.moveTo(position, metadata, highest, clock.now())
    // An aggregate's first event only starts it. That is no sign that the events after it are arriving.
    return store.moveTo(position, metadata, highest, undefined, { startedAt: clock.now() })
  }
}
