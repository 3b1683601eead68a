import type { Printer, Report } from '../operation.js'
import { inlineCommand, outboxCommand } from '../printed-command.js'
import { listFirst, plural, printable, shellWord, textTable } from '../text.js'
import { dropCommand, nameConsumer, replayCommand } from './consumer-result.js'
import type { ReconciledConsumer } from './reconciler.js'
import type { ResendPlan, Resent } from './resend.js'
import type { ConsumerResult, Counts, ListedEvent } from './verification.js'
import type { Findings } from './verify.js'

/** The text lists this many missing events of each consumer. */
const MAX_LISTED = 50
const MAX_EARLIER_LISTED = 5

type Reported = Pick<
  Findings,
  | 'verification'
  | 'reconciled'
  | 'missed'
  | 'secondRuns'
  | 'unwanted'
  | 'plainRules'
  | 'plainSubscribers'
  | 'forwardingRules'
>

export function verifyReport(findings: Reported): Report {
  const { verification, missed } = findings
  const { missing, errors } = verification
  return {
    json: verification,
    lines: [...findingLines(findings, resendLines(findings)), ...conclusion(findings)],
    hints: section(
      'If you have dealt with an event by hand, drop it before you resend. For example:',
      missed.flatMap(dropLines),
    ),
    warnings: errors,
    isFailed: missing > 0 || errors.length > 0,
  }
}

export const RESEND_PRINTER: Printer<ResendPlan, Resent[]> = {
  intro: (plan) =>
    plan.missed.length === 0
      ? []
      : [...findingLines(plan), ...plan.missed.flatMap(planLines), ...plan.warnings, RECORDS_ONLY],
  dryRun: (findings) => {
    const report = verifyReport(findings)
    const lines = findings.missed.length === 0 ? report.lines : ['Nothing was sent.']
    return { ...report, json: { ...report.json, dryRun: true }, lines }
  },
  preview: ({ missed }) => {
    const events = missed.reduce((sum, { missing }) => sum + missing.length, 0)
    return events === 0 ? undefined : { question: `Send ${plural(events, 'event')}` }
  },
  result: (resent, findings) => {
    const report = verifyReport(findings)
    const json = { ...report.json, resent }
    if (resent.length === 0) return { ...report, json }
    const isDone = resent.every(({ state, failed }) => state === 'done' && failed === 0)
    const next = isDone
      ? ['Run this command again without --resend, to see that they are handled.', HOW_THE_ALARM_ENDS]
      : ['Deal with any failed events above. Then run this command again to send the rest.']
    const stranded = findings.reconciled.flatMap(strandedLines).map(printable)
    const isFailed = !isDone || findings.verification.errors.length + stranded.length > 0
    return { ...report, json, lines: [...resent.map(resentLine), ...stranded, ...next], hints: [], isFailed }
  },
}

const HOW_THE_ALARM_ENDS: string =
  'If the `events-missing` alarm is on, it ends when a run of the check finds nothing missing. To start one now, see docs/verify.md#start-a-run-by-hand'

/** The command names its range, so that it finds the same events when someone pastes it from a log. */
function resendLines({ verification: { since, until }, missed }: Reported): string[] {
  const [first, other] = missed.map(({ consumer }) => consumer)
  if (first === undefined) return []
  const consumer = other === undefined ? ` --consumer ${shellWord(first.name)}` : ''
  return section('Fix the cause, then resend:', [
    outboxCommand(`verify --resend${consumer} --since ${since} --until ${until}`),
  ])
}

/** The loss and its repair come first. Each section ends with an empty line. */
function findingLines(findings: Reported, repair: readonly string[] = []): string[] {
  const { verification, unwanted, secondRuns = 0, forwardingRules = [] } = findings
  const { since, until, events, stacks, consumers, foreignConsumers = [], gaps } = verification
  const [first, ...others] = consumers.map((one) => [one.name, summary(one)])
  const types = unwanted.map(
    ({ type, schemaVersion, events: count, sources }) =>
      `${type}${schemaVersion === null ? '' : `, schema version ${schemaVersion}`}: ${plural(count, 'event')} from ${listFirst([...sources].sort())}`,
  )
  const sections = [
    [
      `Checked ${plural(events, 'event')}, published from ${timeText(since)} to ${timeText(until)}, for the consumers in ${stacks.join(', ')}${describeUnchecked(findings)}.`,
      ...(secondRuns === 0
        ? []
        : [
            `It also checked ${plural(secondRuns, 'second run')} of other events, which \`replay --again\` has ordered.`,
          ]),
    ],
    first === undefined ? [] : textTable(first, others),
    ...consumers.map((one) => missingLines(one, listSecondRuns(findings, one.name))),
    ...findings.reconciled.map(strandedLines),
    repair,
    section('Cannot tell:', [...consumers.flatMap(unknownLines), ...gaps]),
    section(
      "Older than the subscription, so not missing. Don't replay what other code has handled, such as your old handler before a move, because that repeats its effects. Otherwise start with a dry run:",
      [...consumers.flatMap(gainedTypeLines), ...consumers.flatMap(newConsumerLines)],
    ),
    section(
      'Handled before `effects` changed. A plain replay or a redrive would run them again:',
      consumers.flatMap(formerLines),
    ),
    section(
      'No consumer handles these events. That is fine if a plain rule or an audit log takes them. Otherwise look for a renamed type, a wrong source, an outdated filter, or a consumer that was rolled back:',
      types,
    ),
    section(
      "These were not checked, because they have no rule or subscriber for this outbox's sources on its bus. Check them with `doctor` here. If they take another outbox's events, run `verify` on its stack:",
      foreignConsumers,
    ),
    section(
      `These rules forward events to another bus, where \`verify\` does not look for consumers. To check such a consumer in this account and Region, run ${inlineCommand('verify --consumer <name> --consumer-stack <stack>')}:`,
      forwardingRules,
    ),
  ]
  return sections.flatMap((lines) => (lines.length === 0 ? [] : [...lines.map(printable), '']))
}

function describeUnchecked({ plainRules = 0, plainSubscribers = 0 }: Reported): string {
  const parts = [
    plainRules > 0 && plural(plainRules, 'plain rule'),
    plainSubscribers > 0 && plural(plainSubscribers, 'plain subscriber'),
  ].filter(Boolean)
  return parts.length === 0 ? '' : `, but not for the targets of ${parts.join(' and ')}`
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

function eventTable(events: readonly ListedEvent[], secondRuns?: ReadonlySet<string>): string[] {
  const [first, ...others] = events.map(({ publishedAt, type, aggregateType, aggregateId, eventId }) => [
    timeText(publishedAt),
    type,
    `${aggregateType}/${aggregateId}`,
    secondRuns?.has(eventId) ? `${eventId}  second run` : eventId,
  ])
  return first === undefined ? [] : textTable(first, others)
}

/** The IDs of the events whose second run the consumer has missed. */
function listSecondRuns({ missed }: Reported, name: string): Set<string> {
  const missing = missed.filter(({ consumer }) => consumer.name === name).flatMap((one) => one.missing)
  return new Set(missing.filter(({ event }) => event.isSecondRun).map(({ event }) => event.eventId))
}

function missingLines(
  { name, counts, missing, lostAtLeast }: ConsumerResult,
  secondRuns: ReadonlySet<string>,
): string[] {
  const waiting = missing.length - lostAtLeast
  const title =
    waiting === 0
      ? `${name} missed:`
      : `${name} missed at least ${lostAtLeast} of these, and ${waiting} may still be in its queues:`
  const listed = missing.slice(0, MAX_LISTED)
  const more =
    counts.missing > listed.length ? [`and ${counts.missing - listed.length} more, which --json lists`] : []
  return section(title, [...eventTable(listed, secondRuns), ...more])
}

function strandedLines(checked: ReconciledConsumer): string[] {
  const { name, inbox } = checked.consumer
  return [...checked.tally.stranded].flatMap(([type, group]) =>
    section(
      `${name} took ${type} when ${plural(group.events, 'missing timer')} of that type ${group.events === 1 ? 'was' : 'were'} written, but no consumer takes it now:`,
      [
        inbox === undefined
          ? `To deliver them, deploy a handler for ${type} again. ${name} has no inbox, so then run: ${replayCommand(checked, group, type)}`
          : `To deliver them, deploy a handler for ${type} again, and then resend. Until then, --resend leaves them out.`,
        `To give them up, with those that are still scheduled: ${outboxCommand(`drop --consumer ${nameConsumer(checked)} --type ${shellWord(type)}`)}`,
      ],
    ),
  )
}

function unknownLines({ name, unknown }: ConsumerResult): string[] {
  return unknown.map(({ reason, next, events }) => `${name}, ${plural(events, 'event')}: ${reason}. ${next}.`)
}

/** A type that a consumer has gained may be a real loss: the writer's stack may have gone first. */
function gainedTypeLines({ name, earlier }: ConsumerResult): string[] {
  return earlier
    .filter(({ type }) => type !== null)
    .flatMap(({ type, events, first, last, examples, replay }) =>
      section(`${name}, ${plural(events, `${type} event`)} from ${timeText(first)} to ${timeText(last)}:`, [
        ...eventTable(examples.slice(0, MAX_EARLIER_LISTED)),
        dryRunLine(replay),
      ]),
    )
}

function newConsumerLines({ name, earlier }: ConsumerResult): string[] {
  return earlier
    .filter(({ type }) => type === null)
    .flatMap(({ events, replay }) =>
      section(`${name} was added after ${plural(events, 'event')}.`, [dryRunLine(replay)]),
    )
}

function dryRunLine(replay: string | null): string {
  return replay === null
    ? 'A replay of that time would send dead or unknown events too. Choose single events with --event.'
    : `${replay} --dry-run`
}

/** One example for each consumer. */
function dropLines(consumer: ReconciledConsumer): string[] {
  return consumer.missing.slice(0, 1).map(({ event }) => printable(dropCommand(consumer, event)))
}

function formerLines({ name, withFormerEffects }: ConsumerResult): string[] {
  return withFormerEffects === 0 ? [] : [`${name}, ${plural(withFormerEffects, 'event')}`]
}

function conclusion(findings: Reported): string[] {
  const { missing, complete, errors, consumers } = findings.verification
  if (missing > 0) return [`${plural(missing, 'event')} ${missing === 1 ? 'is' : 'are'} missing.`]
  if (errors.length > 0) return ['The check failed, so events may be missing.']
  const doubt = complete ? [] : ['Found no missing event, but could not account for everything.']
  const hasCheckedAny = consumers.some(({ counts }) => Object.values(counts).some((count) => count > 0))
  if (!hasCheckedAny) return [...doubt, printable(`There was nothing to check: ${whyNothing(findings)}`)]
  return complete ? ['Every published event is accounted for.'] : doubt
}

function whyNothing({ verification: { events, consumers }, forwardingRules = [] }: Reported): string {
  const otherBus =
    forwardingRules.length === 0
      ? ''
      : 'To check a consumer on a bus to which you forward events, pass both --consumer and --consumer-stack. '
  const elsewhere = `${otherBus}To check another service's events, pass the publisher's stack as --stack.`
  if (consumers.length === 0) return `found no consumer of this outbox. ${elsewhere}`
  if (events === 0)
    return "the table has no published event in this range. Use --since to look further back, up to the outbox's `retention`."
  return `no event in this range is for ${listFirst(consumers.map(({ name }) => name))}. Use --since to look further back. ${elsewhere}`
}

const RECORDS_ONLY: string =
  'Only the inbox was checked. If you have restored it from an older backup, an effect such as an email can happen again.'

/** Code beside `createConsumer` usually takes whole types, and light traffic can hide it from the metrics. */
function noRecordsWarning(type: string): string {
  return `  WARNING: the inbox has no ${type} event in this range. If code outside \`createConsumer\` handles that type, this repeats its effects.`
}

function planLines({ consumer, missing, tally }: ReconciledConsumer): string[] {
  const types = new Set(missing.map(({ event }) => event.type))
  const late = missing.filter(({ verdict }) => verdict.kind === 'outstanding' && verdict.isOvertaken).length
  const tried = missing.filter(
    ({ record }) => record.kind === 'started' || (record.kind === 'absent' && record.endedTries),
  ).length
  return [
    `This sends ${plural(missing.length, 'event')} to the queue of ${consumer.name}, oldest first.`,
    ...[...types].filter((type) => !tally.handledTypes.has(type)).map(noRecordsWarning),
    ...(tried === 0
      ? []
      : [
          `  The consumer has tried ${tried} of them before, so their effects may have happened. Its handler gets \`wasTried\`.`,
        ]),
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
