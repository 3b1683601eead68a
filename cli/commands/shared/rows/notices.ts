import { readRedriveMessage } from '../../../../lib/dead-letter/redrive-message.js'
import { keyText, type RowKey } from '../../../../lib/store/row.js'
import type { Clock } from '../../../../lib/util/clock.js'
import { CliError } from '../../errors.js'
import { plural } from '../../text.js'
import { type Browsed, browseQueue, MAX_BROWSED_MESSAGES } from '../aws/browse-queue.js'
import type { AwsClients } from '../aws/clients.js'
import { type OutboxResources, requireResource } from '../aws/find-outbox.js'
import type { SelectedRow } from './row-summary.js'

/** Identifies a notice. The row's key is not enough, because a row can die twice. */
interface DeathName {
  readonly key: RowKey
  readonly diedAt: string
}

/** A string that identifies one death. */
export function deathText({ key, diedAt }: DeathName): string {
  return `${keyText(key)}\u0000${diedAt}`
}

const MAX_SEARCHED_MESSAGES = 500

/**
 * Where a dead letter's notice is. `unknown` means that it was not found, but the search did not cover the whole queue.
 */
export type NoticePlace = 'inQueue' | 'notInQueue' | 'unknown'

/** Searches the dead-letter queue for a notice, and leaves all messages in the queue. @throws the SDK's error */
export async function findNotice(
  clients: AwsClients,
  outbox: OutboxResources,
  death: DeathName,
  clock: Clock,
): Promise<NoticePlace> {
  const wanted = deathText(death)
  let isFound = false
  const { isComplete } = await browseQueue(clients, {
    url: requireResource(outbox, 'deadLetterQueueUrl'),
    maxMessages: MAX_SEARCHED_MESSAGES,
    clock,
    visit: ({ Body }) => {
      const found = deathInMessage(Body, outbox)
      isFound ||= found !== undefined && deathText(found) === wanted
      return 'putBack'
    },
    isDone: () => isFound,
  })
  if (isFound) return 'inQueue'
  return isComplete ? 'notInQueue' : 'unknown'
}

/**
 * Deletes these rows' notices from the dead-letter queue, and leaves the others.
 * @throws CliError if SQS did not delete one of them, the SDK's error
 */
export async function deleteNotices(
  clients: AwsClients,
  outbox: OutboxResources,
  rows: readonly Pick<SelectedRow, 'key' | 'diedAt'>[],
  timing: { readonly clock: Clock; readonly waits?: boolean },
): Promise<Browsed> {
  const wanted = new Set(
    rows.flatMap(({ key, diedAt }) => (diedAt === undefined ? [] : deathText({ key, diedAt }))),
  )
  const found = new Set<string>()
  let chosen = 0
  const browsed = await browseQueue(clients, {
    url: requireResource(outbox, 'deadLetterQueueUrl'),
    maxMessages: MAX_BROWSED_MESSAGES,
    ...timing,
    visit: ({ Body }) => {
      const death = deathInMessage(Body, outbox)
      const text = death === undefined ? '' : deathText(death)
      if (!wanted.has(text)) return 'putBack'
      found.add(text)
      chosen += 1
      return 'delete'
    },
    isDone: () => found.size === wanted.size,
  })
  // A batch call succeeds even if some of its entries fail.
  if (browsed.deleted < chosen)
    throw new CliError(`SQS did not delete ${plural(chosen - browsed.deleted, 'notice')}`)
  return browsed
}

/** The death that a message reports. Undefined if the message is not one of this outbox's notices. */
export function deathInMessage(
  body: string | undefined,
  { tableName, keys }: OutboxResources,
): DeathName | undefined {
  const message = readRedriveMessage(body ?? '', { tableName, keys })
  return message.kind === 'request' ? message.request : undefined
}
