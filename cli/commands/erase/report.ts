import type { Printer, Report } from '../operation.js'
import { aggregateWord } from '../printed-command.js'
import { consumerText } from '../shared/consumers/consumer-status.js'
import { listFirst, printable, shellWord, textTable } from '../text.js'
import type { ErasePlan, Named } from './erase.js'
import type { Finding, Outcome } from './place.js'

export const ERASE_PRINTER: Printer<ErasePlan, readonly Named<Outcome>[]> = {
  dryRun: (plan) => report(plan, plan.found, true),
  preview: (plan) => {
    const { outbox, aggregate, found, undelivered, similar } = plan
    if (similar.length > 0) return undefined
    const lines = [...placeLines('FOUND', found), ...notCheckedLines(plan)]
    if (undelivered === 'refused')
      return {
        lines,
        refusal:
          'Nothing was done, because some events are not delivered, or may not be. Deliver them first, or use --undelivered to go ahead and erase those that are found',
      }
    if (undelivered === 'allowed')
      lines.push('What is erased before its delivery will never arrive. An ordered consumer will see a gap.')
    const what = `the type ${aggregate.aggregateType} and the ID ${aggregate.aggregateId}`
    return { lines, question: `Erase the events of ${outbox} with ${what} for good` }
  },
  result: (places, plan) => report(plan, places, false),
}

function report(plan: ErasePlan, places: readonly Named<Outcome>[], dryRun: boolean): Report {
  const { outbox, aggregate, found, copies, notChecked, otherConsumers, similar } = plan
  const complete = similar.length === 0 && places.every(({ gaps }) => gaps.length === 0)
  const nothingFound = [...found, ...places].every(({ events }) => events === 0)
  const rows = copies.map(({ place, holds, expires }) => [place, holds, expires])
  return {
    json: {
      outbox,
      ...aggregate,
      dryRun,
      complete,
      nothingFound,
      similar,
      places,
      notChecked,
      otherCopies: copies,
      ...(otherConsumers.length > 0 && { otherConsumers }),
    },
    lines: [
      ...placeLines(dryRun ? 'FOUND' : 'ERASED', places),
      ...notCheckedLines(plan),
      ...otherConsumerLines(plan),
      '',
      ...textTable(['NOT ERASED', 'MAY HOLD', 'EXPIRES'], rows),
      '',
      printable(summary(plan, places, { dryRun, complete }) + reminder(plan)),
    ],
    isFailed: !complete,
  }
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

function notCheckedLines({ notChecked }: ErasePlan): string[] {
  return notChecked.map(({ place, why }) => printable(`not checked  ${place}: ${why}`))
}

function otherConsumerLines({ otherConsumers }: ErasePlan): string[] {
  if (otherConsumers.length === 0) return []
  const rows = otherConsumers.map((one) => [
    one.stack === null ? one.name : `${one.name} in ${one.stack}`,
    one.sources?.join(', ') ?? 'unknown',
    consumerText(one),
  ])
  return [
    '',
    "These consumers take other sources. They matter only if they have ever received this outbox's events.",
    ...textTable(['NOT SEARCHED', 'SOURCES', 'MESSAGES OF ALL AGGREGATES'], rows),
    ...otherConsumers.flatMap(({ name, command }) =>
      command ? printable(`To search ${name}: ${command}`) : [],
    ),
  ]
}

/** Without it, the last line would suggest that nothing is left to do. */
function reminder({ consumersToCheck, otherConsumers }: ErasePlan): string {
  const notEmpty = otherConsumers.filter(
    ({ waiting, dead, undelivered, error }) => waiting || dead || undelivered || error,
  )
  const names = [...new Set([...consumersToCheck, ...notEmpty.map(({ name }) => name)])]
  return names.length === 0
    ? ''
    : ` If ${listFirst(names)} ever received this outbox's events, also follow docs/personal-data.md#with-an-unlisted-source`
}

function summary(
  { aggregate, similar }: ErasePlan,
  places: readonly Outcome[],
  { dryRun, complete }: { readonly dryRun: boolean; readonly complete: boolean },
): string {
  const name = `${aggregate.aggregateType}/${aggregate.aggregateId}`
  const meant = similar.map(aggregateWord)
  const orDone = places.every(({ gaps }) => gaps.length === 0) ? ' If not, you are done.' : ''
  if (meant.length > 0)
    return `Found no events of ${shellWord(name)}, so nothing was erased. Did you mean ${meant.join(' or ')}?${orDone}`
  if (!complete)
    return `${dryRun ? 'Dry run: the search for' : 'The erasure of'} ${name} is not complete. See what was not reached.`
  if (places.every(({ events }) => events === 0))
    return `Found no events of ${name}. Names are compared exactly, and a slash in the type is written as %2F.`
  return dryRun ? 'Dry run: nothing was changed.' : `Erased the events of ${name}.`
}
