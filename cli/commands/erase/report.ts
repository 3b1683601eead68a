import type { Preview, Printer, Report } from '../operation.js'
import { aggregateWord } from '../printed-command.js'
import { consumerText } from '../shared/consumers/consumer-status.js'
import { listFirst, printable, shellWord, textTable } from '../text.js'
import type { Context } from './erasure.js'
import type { Gap } from './finding.js'
import { type EraseDocument, toDocument } from './report-json.js'
import { hasUndelivered, isComplete, isMistyped, type Result } from './result.js'

export function createPrinter(context: Context): Printer<Result, Result> {
  return {
    dryRun: (plan) => report(context, plan),
    preview: (plan) => preview(context, plan),
    result: (result) => report(context, result),
  }
}

function preview(context: Context, plan: Result): Preview | undefined {
  if (isMistyped(plan)) return undefined
  const document = toDocument(context, plan)
  const lines = [...placeLines('FOUND', document), ...notCheckedLines(document)]
  if (hasUndelivered(plan) && context.options.undelivered !== true)
    return {
      lines,
      refusal:
        'Nothing was done, because some events are not delivered, or may not be. Deliver them first, or use --undelivered to go ahead and erase those that are found',
    }
  if (hasUndelivered(plan))
    lines.push('What is erased before its delivery will never arrive. An ordered consumer will see a gap.')
  const what = `the type ${document.aggregateType} and the ID ${document.aggregateId}`
  return { lines, question: `Erase the events of ${document.outbox} with ${what} for good` }
}

function report(context: Context, result: Result): Report {
  const document = toDocument(context, result)
  const rows = result.copies.map(({ place, holds, expires }) => [place, holds, expires])
  return {
    json: document,
    lines: [
      ...placeLines(document.dryRun ? 'FOUND' : 'ERASED', document),
      ...notCheckedLines(document),
      ...otherConsumerLines(document),
      '',
      ...textTable(['NOT ERASED', 'MAY HOLD', 'EXPIRES'], rows),
      '',
      printable(summary(document) + reminder(result.gaps)),
    ],
    isFailed: !isComplete(result),
  }
}

function placeLines(heading: string, { places }: EraseDocument): string[] {
  const hasColumn = places.some(({ undelivered = [] }) => undelivered.length > 0)
  const rows = places.map(({ place, events, undelivered = [] }) => [
    place,
    String(events),
    undelivered.join(', '),
  ])
  return [
    ...textTable(['PLACE', heading, hasColumn ? 'NOT DELIVERED' : ''], rows),
    ...places.flatMap(({ place, gaps }) => gaps.map((gap) => printable(`not reached  ${place}: ${gap}`))),
  ]
}

function notCheckedLines({ notChecked }: EraseDocument): string[] {
  return notChecked.map(({ place, why }) => printable(`not checked  ${place}: ${why}`))
}

function otherConsumerLines({ otherConsumers = [] }: EraseDocument): string[] {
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

/** Without this sentence, the last line would suggest that nothing is left to do. */
function reminder(gaps: readonly Gap[]): string {
  const toCheck = gaps.flatMap((gap) => (gap.kind === 'notChecked' ? (gap.consumerToCheck ?? []) : []))
  const notEmpty = gaps
    .flatMap((gap) => (gap.kind === 'notSearched' ? gap.consumer : []))
    .filter(({ waiting, dead, undelivered, error }) => waiting || dead || undelivered || error)
  const names = [...new Set([...toCheck, ...notEmpty.map(({ name }) => name)])]
  return names.length === 0
    ? ''
    : ` If ${listFirst(names)} ever received this outbox's events, also follow docs/personal-data.md#with-an-unlisted-source`
}

function summary({ aggregateType, aggregateId, similar, places, dryRun, complete }: EraseDocument): string {
  const name = `${aggregateType}/${aggregateId}`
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
