// `replay --again` takes back an inbox's record of a handled event, and leaves this item in its place. The consumer never
// reads it. It tells the commands that the event is owed a second run, and since when.

import { INBOX_ATTRIBUTE, type InboxTable, inboxKey } from '../../../../lib/consumer/inbox/inbox-store.js'
import type { KeyNames } from '../../../../lib/environment.js'
import type { AwsClients } from '../aws/clients.js'
import { getItems } from '../aws/get-items.js'

type Item = Readonly<Record<string, unknown>>

/** An event's last reopening. Times are milliseconds since the epoch. */
export interface Reopening {
  /** When the run took place that was taken back. */
  readonly handledAt: number
  readonly reopenedAt: number
  /** The operator's ARN. `recover` may not read it, so its copy of an inbox has none. */
  readonly reopenedBy?: string
  /** The consumer's queue has accepted the event since. */
  readonly isSent?: boolean
}

/** Comes before the event's ID in the key. It begins with `TRIES#`, so that `isOutboxKey` of 0.18.0 knows such a key too. */
export const REOPENING_MARK = 'TRIES#again#'
const REOPENED_BY = 'obReopenedBy'
const IS_SENT = 'obIsSent'

export function reopeningKey(consumer: string, eventId: string, keys: KeyNames): Record<string, string> {
  return inboxKey(consumer, `${REOPENING_MARK}${eventId}`, keys)
}

/** Both times have names that `grantRecover` lets a scan read. */
export function reopeningAttributes({ handledAt, reopenedAt, reopenedBy, isSent }: Reopening): Item {
  return {
    outboxItem: 'reopening',
    [INBOX_ATTRIBUTE.handledAt]: new Date(handledAt).toISOString(),
    [INBOX_ATTRIBUTE.startedAt]: new Date(reopenedAt).toISOString(),
    ...(reopenedBy !== undefined && { [REOPENED_BY]: reopenedBy }),
    ...(isSent && { [IS_SENT]: true }),
  }
}

export function parseReopening(item: Item | undefined): Reopening | undefined {
  if (item === undefined) return undefined
  return {
    handledAt: Date.parse(String(item[INBOX_ATTRIBUTE.handledAt])),
    reopenedAt: Date.parse(String(item[INBOX_ATTRIBUTE.startedAt])),
    reopenedBy: item[REOPENED_BY] as string | undefined,
    isSent: item[IS_SENT] === true,
  }
}

/** One for each ID, in the same order. Read them after the events' records, which a reopening changes. @throws the SDK's error */
export async function readReopenings(
  clients: Pick<AwsClients, 'documents'>,
  { name, inbox }: { readonly name: string; readonly inbox?: InboxTable },
  eventIds: readonly string[],
): Promise<(Reopening | undefined)[]> {
  if (inbox === undefined) return eventIds.map(() => undefined)
  const keys = eventIds.map((eventId) => reopeningKey(name, eventId, inbox.keys))
  return (await getItems(clients, inbox, keys)).map(parseReopening)
}
