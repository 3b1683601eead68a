import { eventTime } from '../../../../lib/event/event-time.js'
import { namedEventIds, type ReplayFilters, rangeAroundIds } from '../../../replay/filters.js'
import type { HandledRange } from '../../../replay/replay-plan.js'
import { ignoreDenials } from '../../denied-reads.js'
import { CliError, isDenied } from '../../errors.js'
import { filterText } from '../../filter-options.js'
import type { Feedback } from '../../operation.js'
import { inlineCommand } from '../../printed-command.js'
import { type ConsumerAddress, explainReadError } from '../../shared/deployment/consumer.js'
import type { Deployment } from '../../shared/deployment/deployment.js'
import { plural } from '../../text.js'
import { spellingHints } from '../named-events.js'
import { HandledRuns } from './handled-runs.js'

export interface ChosenRuns {
  readonly runs: HandledRuns
  /** The events that have a run in the range. The other filters need the events themselves, so they apply later. */
  readonly eventIds: ReadonlySet<string>
  /** When those events were written, judging by their IDs. */
  readonly written: Pick<ReplayFilters, 'since' | 'until'>
}

/** @throws CliError if the consumer cannot run an event again or has handled none in the range, the SDK's error */
export async function chooseRuns(
  deployment: Deployment,
  address: ConsumerAddress,
  { range, filters }: { readonly range: HandledRange; readonly filters: ReplayFilters },
  { progress }: Feedback,
): Promise<ChosenRuns> {
  const consumer = await deployment.consumer(address)
  const { name, inbox } = consumer
  if (inbox === undefined)
    throw new CliError(
      `${name} has no inbox, so it runs every event that it gets. Leave out --again, and choose the events by when they were written`,
    )
  if (consumer.hasHold || consumer.reportsOrder)
    throw new CliError(
      `${name} has \`order\`, and a second run would come after its aggregate's later events. Rebuild its view instead: see examples/recipes/rebuild-a-view/README.md`,
    )
  const runs = new HandledRuns(deployment.clients, { ...consumer, inbox }, range)
  const onPage = (found: number): void =>
    progress(() => `Found ${plural(found, 'event')} in the inbox of ${name}`)
  const { eventTypes, eventId } = filters
  const eventIds = await ignoreDenials(() =>
    eventId === undefined ? runs.findEventIds(eventTypes, onPage) : findNamed(runs, namedEventIds(filters)),
  ).catch((error: unknown) => {
    if (!isDenied(error)) throw error
    throw new CliError(
      `Cannot read the inbox of ${name}: ${explainReadError(error, {}, 'outbox.grantOnCall')}`,
    )
  })
  if (eventIds.size === 0)
    throw new CliError(
      `The inbox of ${name} has no event that it handled ${filterText({ ...range, eventTypes, eventId })}.${spellingHints(filters)} After a rename, ${inlineCommand('doctor')} shows how to copy its former inbox. To send what it has not handled, leave out --again`,
    )
  // An ID without a time is not one of an outbox's.
  const timed = [...eventIds].filter((id) => eventTime(id) !== undefined)
  const written = (timed.length > 0 && rangeAroundIds(timed)) || { since: range.since, until: range.until }
  return { runs, eventIds, written }
}

async function findNamed(runs: HandledRuns, named: readonly string[]): Promise<Set<string>> {
  const found = await runs.read(named)
  return new Set(named.filter((_, at) => found[at] !== undefined))
}
