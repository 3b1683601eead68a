// A failed or crashed try of an outside effect may have reached the provider. A day later, the provider may have forgotten
// the idempotency key, so another try could repeat the effect. The consumer does not stop that try, because it goes by the
// age of the message, which is new. So a command that sends the event again must ask the inbox first.

import { FIRST_TRIED_AT } from '../../../../lib/consumer/inbox/effect-records.js'
import { effectKey, INBOX_ATTRIBUTE } from '../../../../lib/consumer/inbox/inbox-store.js'
import { PROVIDER_KEY_SECONDS } from '../../../../lib/limits.js'
import type { AwsClients } from '../aws/clients.js'
import { getItems } from '../aws/get-items.js'
import type { Consumer } from '../deployment/consumer.js'

const { effectStatus, inProgressUntil } = INBOX_ATTRIBUTE

/** A provider still knows the key of a try from this time on. Milliseconds since the epoch. */
export function keysKnownSince(now: number): number {
  return now - PROVIDER_KEY_SECONDS * 1_000
}

/** The events whose outside effect was first tried over a day ago, and has not finished. @throws the SDK's error */
export async function findOldTries(
  clients: AwsClients,
  { name, inbox, effects }: Pick<Consumer, 'name' | 'inbox' | 'effects'>,
  eventIds: readonly string[],
  now: number,
): Promise<string[]> {
  if (effects !== 'outside' || inbox === undefined) return []
  const keys = eventIds.map((eventId) => effectKey(name, eventId, inbox.keys))
  const records = await getItems(clients, inbox, keys, [effectStatus, inProgressUntil, FIRST_TRIED_AT])
  return eventIds.filter((_, at) => {
    const record = records[at]
    // If the first try has crashed, its record has only the time at which its invocation timed out.
    return (
      record?.[effectStatus] === 'INPROGRESS' &&
      Number(record[FIRST_TRIED_AT] ?? record[inProgressUntil]) < keysKnownSince(now)
    )
  })
}
