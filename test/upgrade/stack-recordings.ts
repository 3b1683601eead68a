import { readdirSync, readFileSync } from 'node:fs'
import type { Message } from '@aws-sdk/client-sqs'
import type { sqsEvent } from '../../lib/testing/index.js'
import type { Item } from './set-up-formats.js'

type QueueRecord = ReturnType<typeof sqsEvent>['Records'][number]

export interface ArchiveRecording {
  readonly key: string
  readonly base64: string
  readonly metadata: Readonly<Record<string, string>>
}

/**
 * What a release's stack held in the local cloud. It had the ordered consumer `ledger`, which starts anywhere, and the
 * FIFO consumer `mailer`. A name such as `a2` means version 2 of the aggregate `a`.
 */
export interface StackRecording {
  readonly version: string
  /** When the inboxes were read. */
  readonly recordedAt: string
  /** The details of `done1`, `failing1`, `gap1`, `gap3` and `rejected1`. */
  readonly published: readonly string[]
  /** The archive with those events. */
  readonly archive: readonly ArchiveRecording[]
  /** Since 0.3.0: the archive after `outbox erase Thing/done`. */
  readonly erased: readonly ArchiveRecording[]
  /** From the dead-letter queues. The ledger gave up on its own with a reason, and SQS moved the mailer's without one. */
  readonly deadLetters: readonly Message[]
  /** Since 0.3.0: the ledger's dead letters, after its keeper had moved them to the bucket. */
  readonly kept: readonly { readonly key: string; readonly content: string }[]
  /** The message that `outbox replay --to ledger` sent for `done1`. */
  readonly replayed: readonly QueueRecord[]
  /** Since 0.3.0: the message that `outbox redrive --consumer ledger` sent for `rejected1`. */
  readonly redriven: readonly QueueRecord[]
  /** The records of those two commands. */
  readonly replays: readonly Item[]
  /** The ledger's messages for `a1` and `a2`, which it has handled. */
  readonly handled: readonly QueueRecord[]
  /** Those for `a3` and `b1`, which have failed, and for `a4`, which is held. */
  readonly waiting: readonly QueueRecord[]
  /** The ledger's items for those five, and its position after `done1`. */
  readonly ledgerInbox: readonly Item[]
  /** The mailer's message for `a1`, which it has handled. */
  readonly mailed: readonly QueueRecord[]
  readonly mailerInbox: readonly Item[]
}

const FOLDER = new URL('formats/stacks/', import.meta.url)

export const STACK_RECORDINGS: readonly StackRecording[] = readdirSync(FOLDER).map((file) => ({
  version: file.replace(/\.json$/, ''),
  ...JSON.parse(readFileSync(new URL(file, FOLDER), 'utf8')),
}))
