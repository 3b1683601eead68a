import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { type CommitOptions, commit } from '../../outbox/commit.js'
import { Transaction } from '../../outbox/transaction.js'
import type { Tried } from '../message/retry-schedule.js'
import { InboxReader } from './inbox-reader.js'
import { type InboxTable, inboxKey } from './inbox-store.js'

export interface InboxAccess extends Pick<CommitOptions, 'clock' | 'random'> {
  readonly client: DynamoDBDocumentClient
  readonly consumer: string
  readonly table: InboxTable
}

/** No message stays in SQS for longer. */
const TTL_SECONDS = 14 * 24 * 60 * 60

/**
 * Records a message's tries in the inbox's table. SQS's own count cannot show them, because it also rises while a
 * message only waits. A redriven event has a new message ID, so it starts again. All methods throw the SDK's errors.
 */
export class Tries {
  readonly #access: InboxAccess
  readonly #reader: InboxReader

  constructor(access: InboxAccess) {
    this.#access = access
    this.#reader = new InboxReader(access.client, access.table)
  }

  async read(messageId: string): Promise<Tried> {
    const [item] = await this.#reader.read([this.#key(messageId)])
    const number = (name: string): number | undefined => Number(item?.[name]) || undefined
    return {
      failures: number('obFailures'),
      firstFailedAt: number('obFirstFailedAt'),
      copyDueAt: number('obCopyDueAt'),
      lateTries: number('obLateTries'),
    }
  }

  write(messageId: string, { failures, firstFailedAt, copyDueAt, lateTries }: Tried): Promise<void> {
    const item = {
      ...this.#key(messageId),
      outboxItem: 'tries',
      ...(failures && { obFailures: failures, obFirstFailedAt: firstFailedAt }),
      ...(copyDueAt && { obCopyDueAt: copyDueAt }),
      ...(lateTries && { obLateTries: lateTries }),
    }
    return putUntil(this.#access, item, this.#access.clock.now() + TTL_SECONDS * 1000)
  }

  #key(messageId: string): Record<string, string> {
    return inboxKey(this.#access.consumer, `TRIES#${messageId}`, this.#access.table.keys)
  }
}

/** Stores an item that expires. It uses a transaction, because a consumer's role may be allowed nothing else. */
export function putUntil(access: InboxAccess, item: object, expiresAt: number): Promise<void> {
  const { table } = access
  const tx = new Transaction(table.tableName)
  tx.put({ Item: { ...item, [table.ttlAttribute]: Math.ceil(expiresAt / 1000) } })
  return commit(tx, [], { ...access, ...table })
}
