import { isDeepStrictEqual } from 'node:util'
import type { Preview, Printer, Report } from '../operation.js'
import { aggregateWord } from '../printed-command.js'
import { hasArchive } from '../shared/aws/archive.js'
import { consumerText } from '../shared/consumers/consumer-status.js'
import { listFirst, plural, printable, shellWord, textTable } from '../text.js'
import type { Context } from './erasure.js'
import type { Gap } from './finding.js'
import { type EraseDocument, toDocument } from './report-json.js'
import { hasUndelivered, isComplete, isMistyped, type Result } from './result.js'
import { splitList } from './similar-names.js'

const DRY_RUN = 'Dry run: nothing was changed.'

export function createPrinter(context: Context): Printer<readonly Result[], readonly Result[]> {
  return {
    dryRun: (plans) => report(context, plans),
    preview: (plans) => preview(context, plans),
    result: (results) => report(context, results),
  }
}

function preview(context: Context, plans: readonly Result[]): Preview | undefined {
  const documents = plans.map((plan) => toDocument(context, plan))
  const only = findOnly(documents)
  const lines = findingLines('FOUND', documents)
  const listNames = (test: (plan: Result) => boolean): string =>
    listFirst(plans.filter(test).map(({ aggregate }) => aggregateWord(aggregate)))
  if (plans.some(isMistyped)) {
    // For a single name, the report says what the user may mean.
    if (only) return undefined
    const hints = documents.filter(({ similar }) => similar.length > 0).map(suggestNames)
    return {
      lines: [...lines, ...hints],
      refusal: `Nothing was done. Correct or leave out ${listNames(isMistyped)}`,
    }
  }
  if (plans.some(hasUndelivered)) {
    const events = only ? 'some events' : `some events of ${listNames(hasUndelivered)}`
    const refusal = `Nothing was done, because ${events} are not delivered, or may not be. Deliver them first, or use --undelivered to go ahead and erase those that are found`
    if (context.options.undelivered !== true) return { lines, refusal }
    lines.push('What is erased before its delivery will never arrive. An ordered consumer will see a gap.')
  }
  const events = only
    ? `${only.outbox} with ${spellOut(only)}`
    : `these ${plans.length} aggregates in ${context.outbox.name}`
  return { lines, question: `Erase the events of ${events} for good` }
}

function report(context: Context, results: readonly Result[]): Report {
  const documents = results.map((result) => toDocument(context, result))
  const only = findOnly(documents)
  const dryRun = context.options.dryRun === true
  const complete = results.every(isComplete)
  const copies = mergeLists(results.map((result) => result.copies))
  const lastLine = only ? summarise(only) : summariseAll(documents, dryRun)
  return {
    json: only ?? { outbox: context.outbox.name, dryRun, complete, aggregates: documents },
    lines: [
      ...findingLines(dryRun ? 'FOUND' : 'ERASED', documents),
      ...otherConsumerLines(documents),
      '',
      ...textTable(
        ['NOT ERASED', 'MAY HOLD', 'EXPIRES'],
        copies.map(({ place, holds, expires }) => [place, holds, expires]),
      ),
      '',
      ...(only ? [] : documents.flatMap((one) => explainResult(one) ?? [])).map(printable),
      printable(lastLine + describeUnread(context) + reminder(results.flatMap(({ gaps }) => gaps))),
    ],
    isFailed: !complete,
  }
}

function findOnly(documents: readonly EraseDocument[]): EraseDocument | undefined {
  return documents.length === 1 ? documents[0] : undefined
}

/** A name with several slashes could be split in other places. */
function spellOut({ aggregateType, aggregateId }: EraseDocument): string {
  return `the type ${aggregateType} and the ID ${aggregateId}`
}

/** Joins the aggregates' lists, and leaves out what an earlier list has. */
function mergeLists<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const merged: Item[] = []
  for (const list of lists)
    merged.push(...list.filter((item) => !merged.some((one) => isDeepStrictEqual(one, item))))
  return merged
}

/** Each aggregate gets a section. A `not checked` line that all aggregates have is printed once, at the end. */
function findingLines(heading: string, documents: readonly EraseDocument[]): string[] {
  const only = findOnly(documents)
  if (only) return [...placeLines(heading, only), ...notCheckedLines(only)]
  const common = documents
    .map(notCheckedLines)
    .reduce((all, lines) => all.filter((line) => lines.includes(line)))
  const sections = documents.map((document) => [
    printable(`For ${spellOut(document)}:`),
    ...placeLines(heading, document),
    ...notCheckedLines(document).filter((line) => !common.includes(line)),
  ])
  if (common.length > 0) sections.push(['For all aggregates:', ...common])
  return sections.flatMap((lines) => ['', ...lines]).slice(1)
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

function otherConsumerLines(documents: readonly EraseDocument[]): string[] {
  const lists = documents.map(({ otherConsumers = [] }) => otherConsumers)
  const otherConsumers = lists.flat()
  if (otherConsumers.length === 0) return []
  const rows = mergeLists(lists.map((list) => list.map(({ command: _, ...consumer }) => consumer))).map(
    (one) => [
      one.stack === null ? one.name : `${one.name} in ${one.stack}`,
      one.sources?.join(', ') ?? 'unknown',
      consumerText(one),
    ],
  )
  return [
    '',
    "These consumers take other sources. They matter only if they have ever received this outbox's events.",
    ...textTable(['NOT SEARCHED', 'SOURCES', 'MESSAGES OF ALL AGGREGATES'], rows),
    ...otherConsumers.flatMap(({ name, command }) =>
      command ? printable(`To search ${name}: ${command}`) : [],
    ),
  ]
}

function describeUnread({ outbox, options: { archiveSince } }: Context): string {
  return archiveSince !== undefined && hasArchive(outbox)
    ? ` The archive was searched only from ${archiveSince} on.`
    : ''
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

function summarise(document: EraseDocument): string {
  const { similar, places, dryRun } = document
  const isOnlyDoubt = similar.length > 0 && places.every(({ gaps }) => gaps.length === 0)
  if (isOnlyDoubt) return `${suggestNames(document)} If not, you are done.`
  return explainResult(document) ?? (dryRun ? DRY_RUN : `Erased the events of ${formatName(document)}.`)
}

function summariseAll(documents: readonly EraseDocument[], dryRun: boolean): string {
  const failed = documents.filter(({ complete }) => !complete).length
  const erased = documents.filter((document) => explainResult(document) === undefined).length
  const done = dryRun ? DRY_RUN : `Erased the events of ${erased} of ${documents.length} aggregates.`
  return failed === 0 ? done : `${done} Not complete: ${plural(failed, 'aggregate')}.`
}

/** Undefined if the aggregate had events, and every place was reached. */
function explainResult(document: EraseDocument): string | undefined {
  const { similar, places, dryRun, complete } = document
  const name = formatName(document)
  if (similar.length > 0) return suggestNames(document)
  if (!complete)
    return `${dryRun ? 'Dry run: the search for' : 'The erasure of'} ${name} is not complete. See what was not reached.`
  if (places.every(({ events }) => events === 0))
    return `Found no events of ${name}. Names are compared exactly, and a slash in the type is written as %2F.`
  return undefined
}

/** A list gets no names to paste, because splitting `Customer/Jane Doe` at its space can name someone else. */
function suggestNames(document: EraseDocument): string {
  const advice =
    splitList(document).length > 0
      ? 'It looks like a list, and its parts have events. Did you mean each as its own argument?'
      : `Did you mean ${document.similar.map(aggregateWord).join(' or ')}?`
  return `Found no events of ${shellWord(formatName(document))}, so nothing was erased. ${advice}`
}

function formatName({ aggregateType, aggregateId }: EraseDocument): string {
  return `${aggregateType}/${aggregateId}`
}
