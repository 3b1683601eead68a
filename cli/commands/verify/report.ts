import type { Printer, Report } from '../operation.js'
import { plural, printable, textTable } from '../text.js'
import { replayCommand } from './consumer-result.js'
import type { ReconciledConsumer } from './reconciler.js'
import type { Resent } from './resend.js'
import type { ConsumerResult, Counts, Verification } from './verification.js'
import type { Findings } from './verify.js'

/** The text lists this many missing events of each consumer. */
const MAX_LISTED = 50

export function verifyReport({ verification }: Pick<Findings, 'verification'>): Report {
  const { missing, errors } = verification
  const next = missing > 0 ? ' Fix the cause, then run this command again with --resend.' : ''
  return {
    json: verification,
    lines: [...findingLines(verification), `${conclusion(verification)}${next}`],
    warnings: errors,
    isFailed: missing > 0 || errors.length > 0,
  }
}

export const RESEND_PRINTER: Printer<Findings, Resent[]> = {
  intro: ({ verification, missed }) =>
    missed.length === 0 ? [] : [...findingLines(verification), ...missed.flatMap(planLines), RECORDS_ONLY],
  dryRun: (findings) => {
    const report = verifyReport(findings)
    const lines = findings.missed.length === 0 ? report.lines : ['Nothing was sent.']
    return { ...report, json: { ...report.json, dryRun: true }, lines }
  },
  preview: ({ verification: { missing } }) =>
    missing === 0 ? undefined : { question: `Send ${plural(missing, 'event')}` },
  result: (resent, findings) => {
    const report = verifyReport(findings)
    const json = { ...report.json, resent }
    if (resent.length === 0) return { ...report, json }
    const isDone = resent.every(({ state, failed }) => state === 'done' && failed === 0)
    const next = isDone
      ? 'Run this command again without --resend, to see that they are handled.'
      : 'Run this command again to send the rest.'
    const isFailed = !isDone || findings.verification.errors.length > 0
    return { ...report, json, lines: [...resent.map(resentLine), next], isFailed }
  },
}

/** Each section ends with an empty line. */
function findingLines({ since, until, events, stacks, consumers, unwanted, gaps }: Verification): string[] {
  const [first, ...others] = consumers.map((one) => [one.name, summary(one)])
  const types = unwanted.map(
    ({ type, schemaVersion, events: count }) =>
      `${type}${schemaVersion === null ? '' : `, schema version ${schemaVersion}`}: ${plural(count, 'event')}`,
  )
  const sections = [
    [
      `Checked ${plural(events, 'event')}, published from ${timeText(since)} to ${timeText(until)}, for the consumers in ${stacks.join(', ')}.`,
    ],
    first === undefined ? [] : textTable(first, others),
    ...consumers.map(missingLines),
    section('Cannot tell:', [...consumers.flatMap(unknownLines), ...gaps]),
    section(
      'Older than the subscription. Other code may have handled them. If not, send them:',
      consumers.flatMap((one) => earlierLines(one, since, until)),
    ),
    section(
      'Handled before `effects` changed. A plain replay or a redrive would run them again:',
      consumers.flatMap(formerLines),
    ),
    section('No consumer wants these. Look for a renamed type or an outdated filter:', types),
  ]
  return sections.flatMap((lines) => (lines.length === 0 ? [] : [...lines.map(printable), '']))
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`)]
}

function timeText(time: string): string {
  return time.replace(/\.\d+Z$/, 'Z')
}

const COUNT_TEXT: Readonly<Record<keyof Counts, string>> = {
  handled: 'handled',
  held: 'held',
  dead: 'dead',
  dropped: 'dropped',
  skipped: 'skipped',
  noHandler: 'without a handler',
  earlier: 'earlier',
  unknown: 'unknown',
  missing: 'MISSING',
}

function summary({ error, counts }: ConsumerResult): string {
  if (error !== null) return 'NOT CHECKED'
  const kinds = (Object.keys(COUNT_TEXT) as (keyof Counts)[]).filter((kind) => counts[kind] > 0)
  return kinds.map((kind) => `${counts[kind]} ${COUNT_TEXT[kind]}`).join(', ') || 'no events'
}

function missingLines({ name, missing, lostAtLeast }: ConsumerResult): string[] {
  const [first, ...others] = missing
    .slice(0, MAX_LISTED)
    .map(({ publishedAt, type, aggregateType, aggregateId, eventId }) => [
      timeText(publishedAt),
      type,
      `${aggregateType}/${aggregateId}`,
      eventId,
    ])
  if (first === undefined) return []
  const waiting = missing.length - lostAtLeast
  const title =
    waiting === 0
      ? `${name} missed:`
      : `${name} missed at least ${lostAtLeast} of these, and ${waiting} may still be in its queues:`
  const more =
    missing.length > MAX_LISTED ? [`and ${missing.length - MAX_LISTED} more, which --json lists`] : []
  return section(title, [...textTable(first, others), ...more])
}

function unknownLines({ name, unknown }: ConsumerResult): string[] {
  return unknown.map(({ reason, events }) => `${name}, ${plural(events, 'event')}: ${reason}.`)
}

/** The replay takes the whole range, so it also sends the events that were handled without a record in this inbox. */
function earlierLines({ name, counts, unknown }: ConsumerResult, since: string, until: string): string[] {
  if (counts.earlier === 0) return []
  const mayRepeat = unknown.some(
    ({ code }) => code === 'inboxChanged' || code === 'noRecords' || code === 'otherReader',
  )
  return [
    mayRepeat
      ? `${name}: a replay of this range could repeat its unknown events. Narrow it with --type or --since.`
      : replayCommand(name, { from: Date.parse(since), to: Date.parse(until) - 1 }),
  ]
}

function formerLines({ name, withFormerEffects }: ConsumerResult): string[] {
  return withFormerEffects === 0 ? [] : [`${name}, ${plural(withFormerEffects, 'event')}`]
}

function conclusion({ missing, complete, errors }: Verification): string {
  if (missing > 0) return `${plural(missing, 'event')} ${missing === 1 ? 'is' : 'are'} missing.`
  if (errors.length > 0) return 'The check failed, so events may be missing.'
  return complete
    ? 'Every published event is accounted for.'
    : 'Found no missing event, but could not account for everything.'
}

const RECORDS_ONLY: string =
  'Only the inbox was checked. If you have restored it from a backup, an effect such as an email can happen again.'

const NO_RECORDS: string =
  '  WARNING: the inbox has no event of this range. If the function does not use `createConsumer`, it may have handled them all, and this repeats their effects.'

function planLines({ consumer, missing, tally }: ReconciledConsumer): string[] {
  const late = missing.filter(({ verdict }) => verdict.kind === 'outstanding' && verdict.isOvertaken).length
  return [
    `This sends ${plural(missing.length, 'event')} to the queue of ${consumer.name}, oldest first.`,
    ...(tally.counts.handled > 0 ? [] : [NO_RECORDS]),
    ...(late === 0
      ? []
      : [`  The consumer has moved past ${late} of them, so its handler gets those with the order \`old\`.`]),
    ...(consumer.isFifo
      ? ['  The consumer may have handled later events of the same aggregates already.']
      : []),
  ]
}

function resentLine({ consumer, id, state, sent, failed, leftOut, reason }: Resent): string {
  const sentences = [
    `Sent ${plural(sent, 'event')} to ${consumer}${id === null ? '' : ` (record ${id})`}.`,
    leftOut > 0 && `Left out ${leftOut} that arrived, were dropped or left the table after the check.`,
    failed > 0 && `${failed} failed.`,
    state === 'interrupted' && 'Interrupted.',
    reason !== null && `Failed: ${reason}.`,
  ]
  return printable(sentences.filter(Boolean).join(' '))
}
