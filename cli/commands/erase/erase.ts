import { hasArchive } from '../archive/archive.js'
import { CliError } from '../errors.js'
import { interruptible } from '../interrupt.js'
import { confirmed, EXIT_CODE, type ExitCode } from '../terminal.js'
import { jsonText, printable, textTable } from '../text.js'
import { consumerPlaces } from './consumer-places.js'
import { type OtherCopy, otherCopies } from './other-copies.js'
import { archivePlace, noticesPlace, tablePlace } from './outbox-places.js'
import { type Erasure, type Finding, type Outcome, type Place, whyFailed } from './place.js'

type Named<Result> = Result & { readonly place: string }

/**
 * Shows where an aggregate's events are, asks, and erases them. It goes through the places in the order in which an
 * event moves, so one that moves on meanwhile is still found. It keeps no state, so a second run finishes the first.
 *
 * @throws CliError, or the SDK's error if the table cannot be read
 */
export async function erase(erasure: Erasure): Promise<ExitCode> {
  const { places: ofConsumers, consumers } = await consumerPlaces(erasure)
  const table = tablePlace(erasure)
  const archive = hasArchive(erasure.outbox) ? [archivePlace(erasure)] : []
  const others = [noticesPlace(erasure), ...ofConsumers, ...archive]
  try {
    const found: Named<Finding>[] = [{ place: table.name, ...(await table.find()) }]
    for (const place of others)
      found.push({ place: place.name, undelivered: [], ...(await orGap(erasure, place.find())) })
    const copies = await otherCopies(erasure, consumers)
    if (erasure.options.dryRun === true) return report(erasure, found, copies)
    if (await isConfirmed(erasure, found))
      return report(erasure, await eraseAll(erasure, [table, ...others]), copies)
    erasure.terminal.error('Nothing was done.')
    return EXIT_CODE.failed
  } finally {
    for (const place of others) place.close?.()
  }
}

/** A place that fails must not keep the others from being erased. */
function orGap(erasure: Erasure, work: Promise<Outcome>): Promise<Outcome> {
  return work.catch((error: unknown) => ({ events: 0, gaps: [whyFailed(error, erasure)] }))
}

/** @throws CliError when something may not be delivered and `--undelivered` is missing */
async function isConfirmed(erasure: Erasure, found: readonly Named<Finding>[]): Promise<boolean> {
  const { aggregate, options, outbox, terminal } = erasure
  for (const line of placeLines('FOUND', found)) terminal.error(line)
  if (found.some(({ undelivered }) => undelivered.length > 0)) {
    if (options.undelivered !== true)
      throw new CliError(
        'Nothing was done, because some events are not delivered, or may not be. Deliver them first, or use --undelivered to go ahead and erase those that are found',
      )
    terminal.error('What is not delivered will never arrive. A consumer with `hold` will see a gap.')
  }
  const what = `the type ${aggregate.aggregateType} and the ID ${aggregate.aggregateId}`
  return confirmed(terminal, `Erase the events of ${outbox.name} with ${what} for good`, options)
}

function eraseAll(erasure: Erasure, places: readonly Place[]): Promise<Named<Outcome>[]> {
  return interruptible(async (isInterrupted) => {
    const outcomes: Named<Outcome>[] = []
    for (const place of places) {
      const { events, gaps } = isInterrupted()
        ? { events: 0, gaps: [] }
        : await orGap(erasure, place.erase(isInterrupted))
      outcomes.push({
        place: place.name,
        events,
        gaps: isInterrupted() ? ['interrupted: run it again'] : gaps,
      })
    }
    return outcomes
  })
}

function placeLines(heading: string, places: readonly Named<Outcome & Partial<Finding>>[]): string[] {
  const hasUndelivered = places.some(({ undelivered = [] }) => undelivered.length > 0)
  const rows = places.map(({ place, events, undelivered = [] }) => [
    place,
    String(events),
    undelivered.join(', '),
  ])
  return [
    ...textTable(['PLACE', heading, hasUndelivered ? 'NOT DELIVERED' : ''], rows),
    ...places.flatMap(({ place, gaps }) => gaps.map((gap) => printable(`not reached  ${place}: ${gap}`))),
  ]
}

function report(
  { outbox, aggregate, options, terminal }: Erasure,
  places: readonly Named<Outcome>[],
  copies: readonly OtherCopy[],
): ExitCode {
  const complete = places.every(({ gaps }) => gaps.length === 0)
  const dryRun = options.dryRun === true
  if (options.json === true)
    terminal.out(
      jsonText({ outbox: outbox.name, ...aggregate, dryRun, complete, places, otherCopies: copies }),
    )
  else {
    const rows = copies.map(({ place, holds, expires }) => [place, holds, expires])
    const lines = [
      ...placeLines(dryRun ? 'FOUND' : 'ERASED', places),
      '',
      ...textTable(['NOT ERASED', 'MAY HOLD', 'EXPIRES'], rows),
      '',
      printable(summary(`${aggregate.aggregateType}/${aggregate.aggregateId}`, places, { dryRun, complete })),
    ]
    for (const line of lines) terminal.out(line)
  }
  return complete ? EXIT_CODE.done : EXIT_CODE.failed
}

function summary(
  name: string,
  places: readonly Outcome[],
  { dryRun, complete }: { readonly dryRun: boolean; readonly complete: boolean },
): string {
  if (!complete)
    return `${dryRun ? 'Dry run: the search for' : 'The erasure of'} ${name} is not complete. See what was not reached.`
  if (places.every(({ events }) => events === 0))
    return `Found no events of ${name}. Names are compared exactly, and a slash in the type is written as %2F.`
  return dryRun ? 'Dry run: nothing was changed.' : `Erased the events of ${name}.`
}
