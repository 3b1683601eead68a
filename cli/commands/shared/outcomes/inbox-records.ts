// Reads what a consumer's inbox has recorded of events.

import {
  FAILED_TRY_LOCK,
  FIRST_TRIED_AT,
  firstTryIn,
  HAS_ONLY_WAITED,
} from '../../../../lib/consumer/inbox/effect-records.js'
import {
  effectKey,
  INBOX_ATTRIBUTE,
  type InboxTable,
  inboxKey,
} from '../../../../lib/consumer/inbox/inbox-store.js'
import type { OperateOptions } from '../../options.js'
import type { AwsClients } from '../aws/clients.js'
import { type Consistency, getItems } from '../aws/get-items.js'
import { explainReadError } from '../deployment/consumer.js'

interface InboxOwner {
  readonly name: string
  readonly inbox?: InboxTable
  /** The kind of inbox, if the construct declares it. */
  readonly effects?: string
}

/** The tries of an outside effect that have failed, or that the provider has asked to pause. */
interface EndedTries {
  /** Milliseconds since the epoch. Not set if the provider has only ever asked for a pause. */
  readonly firstTriedAt?: number
}

export type InboxRecord =
  /**
   * An outside effect was handled `before` its invocation's timeout. Before format 13, its record has no other time. The
   * consumer itself does not see a record that `isOfFormerEffects`, so it would run that event again.
   */
  | {
      readonly kind: 'handled'
      readonly at?: string
      readonly before?: number
      readonly isOfFormerEffects?: true
    }
  /**
   * An invocation has claimed the event for an outside effect. `until` is when it times out, in milliseconds. With a rate
   * limit, the claim comes before the wait for a turn, so the handler may not have started.
   */
  | { readonly kind: 'started'; readonly until: number; readonly firstTriedAt?: number }
  /**
   * The inbox has neither a result nor a claim. Ended tries don't show where the event is now, so they must not keep
   * `verify --resend` from sending a lost event.
   */
  | { readonly kind: 'absent'; readonly endedTries?: EndedTries }
  | { readonly kind: 'unread'; readonly error: string; readonly cause?: unknown }

const RECORDED: readonly string[] = [
  INBOX_ATTRIBUTE.handledAt,
  INBOX_ATTRIBUTE.effectStatus,
  INBOX_ATTRIBUTE.inProgressUntil,
  FIRST_TRIED_AT,
  HAS_ONLY_WAITED,
]

/**
 * One record for each ID, in the same order. The events can be of any aggregates. A consumer's `effects` may have
 * changed, so either kind of record counts. A failed read gives `unread` records.
 */
export async function readInbox(
  clients: AwsClients,
  { name, inbox, effects }: InboxOwner,
  eventIds: readonly string[],
  options: OperateOptions,
  consistency?: Consistency,
): Promise<InboxRecord[]> {
  if (inbox === undefined) return eventIds.map(() => ({ kind: 'absent' }))
  const records = new Map<string, InboxRecord>()
  try {
    // Today's kind comes first, so an event that was handled usually costs one read.
    for (const kind of effects === 'outside' ? ['outside', 'transaction'] : ['transaction', 'outside']) {
      const [toKey, parseRecord] =
        kind === 'outside' ? [effectKey, parseEffectRecord] : [inboxKey, parseHandledRecord]
      const ids = eventIds.filter((id) => records.get(id)?.kind !== 'handled')
      const keys = ids.map((id) => toKey(name, id, inbox.keys))
      const items = await getItems(clients, inbox, keys, RECORDED, consistency)
      const mark = effects === undefined || effects === kind ? {} : ({ isOfFormerEffects: true } as const)
      for (const [at, id] of ids.entries()) {
        const record = items[at] && parseRecord(items[at])
        if (record) records.set(id, { ...record, ...mark })
      }
    }
    return eventIds.map((id) => records.get(id) ?? { kind: 'absent' })
  } catch (error) {
    return eventIds.map(() => ({ kind: 'unread', error: explainReadError(error, options), cause: error }))
  }
}

/** DynamoDB can take days to delete an expired record. An inbox for outside effects already ignores it. */
export function willSkip({ inbox }: Pick<InboxOwner, 'inbox'>, record: InboxRecord, now: number): boolean {
  if (inbox === undefined || record.kind !== 'handled' || record.isOfFormerEffects) return false
  return record.before === undefined || now < record.before + inbox.ttlSeconds * 1_000
}

type Item = Readonly<Record<string, unknown>>

function parseHandledRecord(item: Item): Extract<InboxRecord, { kind: 'handled' }> {
  const at = item[INBOX_ATTRIBUTE.handledAt]
  return { kind: 'handled', at: typeof at === 'string' ? at : undefined }
}

function parseEffectRecord(item: Item): InboxRecord | undefined {
  if (HAS_ONLY_WAITED in item) return undefined
  const until = Number(item[INBOX_ATTRIBUTE.inProgressUntil])
  if (item[INBOX_ATTRIBUTE.effectStatus] === 'COMPLETED')
    return { ...parseHandledRecord(item), before: until || undefined }
  const firstTriedAt = firstTryIn(item)
  return until === FAILED_TRY_LOCK
    ? { kind: 'absent', endedTries: { firstTriedAt } }
    : { kind: 'started', until: until || 0, firstTriedAt }
}
