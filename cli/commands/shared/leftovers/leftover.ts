import type { InboxTable } from '../../../../lib/consumer/inbox/inbox-store.js'
import { PARTITION_PREFIX } from '../../../../lib/store/layout.js'
import { inlineCommand } from '../../printed-command.js'
import { shellWord } from '../../text.js'

/**
 * In the order in which to recover them: an inbox before the events that it must recognise, and older events before
 * newer ones. The last two hold only copies, so they matter only to `outbox erase`.
 */
export const KINDS = [
  'inbox',
  'bucket',
  'dead-letter queue',
  'undelivered queue',
  'queue',
  'table',
  'source',
  'notices',
  'archive',
] as const

export type Kind = (typeof KINDS)[number]

/** Something that an outbox or a consumer used before a deployment, and does not use now. */
export interface Leftover {
  readonly kind: Kind
  /** What `outbox recover --from` takes. */
  readonly name: string
  /** A queue's URL, a bucket's or table's name, a former consumer name, or a former source. */
  readonly address: string
  /** The stack whose events name the leftover. */
  readonly stack: string
  /** When the deployment that left this behind began. Milliseconds since the epoch. */
  readonly leftAt: number
  /** Only for a resource: when CloudFormation retained it. Milliseconds since the epoch. */
  readonly retainedAt?: number
  /** The consumer that has replaced the former owner, if any. */
  readonly consumer?: string
  /** That consumer has another construct ID, so only the user knows whether it is the same. */
  readonly isGuess?: boolean
  /** Only for an inbox: where its records are, and where the consumer looks for them now. */
  readonly inboxes?: { readonly former: InboxTable; readonly current: InboxTable }
  /** Only for a table: the names that today's default source had while the outbox used that table. */
  readonly sources?: readonly string[]
  /** Only for a source that the user has named, and that no deployment left behind. */
  readonly wasNeverDefault?: true
}

/**
 * When `doctor` stops reporting the leftover. By then a former inbox's records have expired, and an aggregate that lacks its
 * position has raised an alarm. Milliseconds since the epoch.
 */
export function reportedUntil({ inboxes, leftAt }: Leftover): number {
  return inboxes === undefined ? Number.POSITIVE_INFINITY : leftAt + inboxes.former.ttlSeconds * 1_000
}

export function isRecoverable({ kind }: Leftover): boolean {
  return kind !== 'notices' && kind !== 'archive'
}

/** A former table may hold the app's own items, so no command advises deleting the whole table. */
export const DELETE_OUTBOX_ITEMS: string = `delete its items whose key begins with ${PARTITION_PREFIX}`

/** The events of any other kind go back to the outbox's table. */
export function goesToConsumer({ kind }: Leftover): boolean {
  return kind !== 'table' && kind !== 'source'
}

/** The arguments of the command that recovers the leftover. Null if only the user can choose the consumer. */
export function recoverWords(leftover: Leftover, flags: readonly string[]): string[] | null {
  const { consumer, name } = leftover
  if (!goesToConsumer(leftover)) return ['recover', '--from', name, ...flags]
  return consumer === undefined ? null : ['recover', consumer, '--from', name, ...flags]
}

/** The command that recovers the leftover, for the user to paste. */
export function recoverText(leftover: Leftover, flags: readonly string[] = []): string {
  const consumer = leftover.consumer === undefined ? '<consumer>' : shellWord(leftover.consumer)
  const rest = ['--from', leftover.name, ...flags].map(shellWord).join(' ')
  return inlineCommand(`recover ${goesToConsumer(leftover) ? `${consumer} ` : ''}${rest}`)
}

/** Adds who may read the leftover, unless it is in the present table, which `grantOnCall` covers. */
export function withAccess(text: string, leftover: Leftover): string {
  const { kind, name, inboxes } = leftover
  if (kind === 'source' || (kind === 'inbox' && inboxes?.former.tableName === inboxes?.current.tableName))
    return text
  const owner = goesToConsumer(leftover) ? 'consumer' : 'outbox'
  return `${text}. Recovering it takes an administrator, or \`${owner}.grantRecover(role, { from: ['${name}'] })\``
}

/**
 * Every message that offers to recover from a former table needs this warning. The app may have switched to a restored
 * backup, and the stack's events don't say why the table changed. The former one then holds what the switch undid.
 */
export function withRestoreWarning(text: string, { kind, inboxes }: Leftover): string {
  const isAnotherTable = kind === 'table' || inboxes?.former.tableName !== inboxes?.current.tableName
  if (!isAnotherTable) return text
  return `${text}. If you have switched to a restored backup, recovering can do harm, so first read docs/restore.md#if-you-have-already-switched-tables`
}
