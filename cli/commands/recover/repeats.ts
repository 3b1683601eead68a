// While a deployment renames a consumer, an event can be handled under the former name and also wait for the new one.
// Until the former inbox is copied, only that inbox knows that the event is a duplicate.

import { systemClock } from '../../../lib/util/clock.js'
import { errorLine, isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { Consumer } from '../shared/consumers/consumer.js'
import { inspect } from '../shared/leftovers/contents.js'
import { leftoverText } from '../shared/leftovers/describe.js'
import { findLeftovers } from '../shared/leftovers/find-leftovers.js'
import { type Leftover, recoverText, reportedUntil } from '../shared/leftovers/leftover.js'
import { readInbox } from '../shared/outcomes/evidence.js'
import type { RecoverOptions } from './options.js'

/** Finds the events that would take effect again. Returns, by event ID, why each must stay. */
export type FindRepeats = (eventIds: readonly string[]) => Promise<ReadonlyMap<string, string>>

interface Search {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly options: RecoverOptions
}

/** It never throws, because a role that may only send events must still be able to recover them. */
export async function repeatsFor(
  search: Search,
  consumer: Consumer | Promise<Consumer>,
  { note }: Feedback,
): Promise<FindRepeats> {
  const onError = (error: unknown): Leftover[] => {
    if (!isDenied(error)) note(`Cannot look for a former inbox: ${errorLine(error, search.options)}`)
    return []
  }
  const inboxes = await Promise.resolve(consumer)
    .then((one) => uncopiedInboxes(search, one, onError))
    .catch(onError)
  return (eventIds) => repeatsIn(search, inboxes, eventIds)
}

async function uncopiedInboxes(
  search: Search,
  consumer: Consumer,
  onError: (error: unknown) => void,
): Promise<Leftover[]> {
  if (consumer.inbox === undefined) return []
  const now = systemClock.now()
  const { leftovers, unread } = await findLeftovers({ ...search, routes: [], consumers: [consumer], now })
  for (const { error } of unread) onError(error)
  const uncopied: Leftover[] = []
  for (const leftover of leftovers.filter((one) => one.kind === 'inbox' && now < reportedUntil(one))) {
    const contents = await inspect(search.clients, search.outbox, leftover, now)
    if (typeof contents === 'object' && contents.count !== 0) uncopied.push(leftover)
  }
  return uncopied
}

/** An event that today's inbox has too is harmless, because the consumer skips it. */
export async function repeatsIn(
  { clients, options }: Omit<Search, 'outbox'>,
  leftovers: readonly Leftover[],
  eventIds: readonly string[],
): ReturnType<FindRepeats> {
  const repeats = new Map<string, string>()
  for (const leftover of leftovers) {
    const { address, consumer = '', inboxes } = leftover
    const former = await readInbox(clients, { name: address, inbox: inboxes?.former }, eventIds, options)
    const current = await readInbox(clients, { name: consumer, inbox: inboxes?.current }, eventIds, options)
    const place = leftoverText(leftover)
    for (const [at, eventId] of eventIds.entries()) {
      const record = current[at]?.kind === 'handled' ? undefined : former[at]
      if (record?.kind === 'handled')
        repeats.set(
          eventId,
          `only ${place} knows that it was handled, so it would take effect again. First run ${recoverText(leftover)}. ` +
            `If ${consumer} is meant to start over, replay its events first instead`,
        )
      if (record?.kind === 'unread' && !isDenied(record.cause))
        repeats.set(eventId, `cannot read ${place}: ${record.error}`)
    }
  }
  return repeats
}
