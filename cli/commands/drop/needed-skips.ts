import { InboxStore } from '../../../lib/consumer/inbox/inbox-store.js'
import { eventOrder, type Position, placesAfter } from '../../../lib/consumer/order/order.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { ignoreDenials } from '../denied-reads.js'
import { outboxCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { aggregateOf, type Letter, type ListedEvent } from '../shared/consumers/letter.js'
import { createDeployment } from '../shared/deployment/deployment.js'
import { findConsumers } from '../shared/deployment/find-consumers.js'
import { CONCURRENT_CONSUMERS } from '../shared/deployment/routes.js'
import { comparePlaces, versionText } from '../shared/events/places.js'
import { printable, shellWord } from '../text.js'

/** An aggregate whose later events wait for a dropped one. */
export interface NeededSkip {
  /** As `Type/id`. */
  readonly aggregate: string
  /**
   * `now`: the dropped event was its next one. `later`: earlier events are missing too. `maybe`: the consumer has no
   * position for the aggregate, or that cannot be read.
   */
  readonly when: 'now' | 'later' | 'maybe'
  readonly command: string
}

const CONCURRENT_AGGREGATES = 10

/** It never throws. @param stillDead the letters that are left, which may include another copy of a dropped event */
export async function neededSkips(
  { clients, consumer: { name, inbox, hasHold, foreignStack } }: DeadLetters,
  dropped: readonly ListedEvent[],
  stillDead: readonly Letter[],
): Promise<NeededSkip[]> {
  if (hasHold !== true || inbox === undefined) return []
  const store = new InboxStore(clients.documents, name, inbox)
  const canCome = new Set(stillDead.map(({ shown }) => shown.eventId))
  const gone = dropped.filter(({ shown, position }) => position !== undefined && !canCome.has(shown.eventId))
  const skipsOf = async ([aggregate, letters]: [string | undefined, ListedEvent[]]): Promise<
    NeededSkip[]
  > => {
    const { aggregateType, aggregateId } = letters[0]?.shown ?? {}
    if (aggregate === undefined || !aggregateType || !aggregateId) return []
    const from = await ignoreDenials(() => store.position({ aggregateType, aggregateId })).catch(
      () => undefined,
    )
    const ahead = letters
      .flatMap(({ position }) => position ?? [])
      .filter((position) => from === undefined || comparePlaces(position, from) > 0)
    return runsOf(ahead).flatMap(({ first, last }) =>
      placesAfter(last)
        .slice(0, 1)
        .map((to) => ({
          aggregate,
          when: from === undefined ? 'maybe' : eventOrder(from, first) === 'next' ? 'now' : 'later',
          command: outboxCommand(
            `skip ${shellWord(aggregate)} --consumer ${shellWord(name)} --to ${versionText(to)}`,
            foreignStack === undefined ? undefined : {},
          ),
        })),
    )
  }
  const skips = await mapConcurrently([...Map.groupBy(gone, aggregateOf)], skipsOf, {
    concurrency: CONCURRENT_AGGREGATES,
  })
  return skips.flat()
}

/** One skip passes all events that follow each other directly. */
function runsOf(positions: readonly Position[]): { readonly first: Position; last: Position }[] {
  const runs: { readonly first: Position; last: Position }[] = []
  for (const position of [...positions].sort(comparePlaces)) {
    const run = runs.at(-1)
    if (run !== undefined && eventOrder(run.last, position) !== 'gap') run.last = position
    else runs.push({ first: position, last: position })
  }
  return runs
}

const ADVICE: Readonly<Record<NeededSkip['when'], string>> = {
  now: 'now waits for a dropped event. Run',
  later: 'will wait for a dropped event. Once its earlier events are handled, run',
  maybe: 'may now wait for a dropped event. If its `history` shows that, run',
}
const MAX_LINES = 20

export function skipLines(skips: readonly NeededSkip[], isForeign: boolean = false): string[] {
  const where = isForeign ? " on the publisher's stack" : ''
  const lines = skips
    .slice(0, MAX_LINES)
    .map(({ aggregate, when, command }) => printable(`${aggregate} ${ADVICE[when]} \`${command}\`${where}`))
  const more = skips.length - lines.length
  if (more > 0) lines.push(`${more} more need a skip. They are among the dropped events above.`)
  return skips.length === 0 ? [] : [...lines, 'If the version in --to does not exist yet, add --force.']
}

/** The consumers whose aggregates wait for a missing event. It never throws, and leaves out what it cannot read. */
export async function waitingConsumers(clients: AwsClients, outbox: OutboxResources): Promise<string[]> {
  const deployment = createDeployment(clients, outbox)
  const { routes = [] } = (await ignoreDenials(() => findConsumers(deployment)).catch(() => undefined)) ?? {}
  const consumers = await mapConcurrently(
    routes,
    (route) => ignoreDenials(() => deployment.consumer(route)).catch(() => undefined),
    {
      concurrency: CONCURRENT_CONSUMERS,
    },
  )
  return consumers.flatMap((consumer) => (consumer?.hasHold ? consumer.name : []))
}
