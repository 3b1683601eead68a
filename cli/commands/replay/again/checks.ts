// What the operator must know before a handler runs again.

import { parseSources } from '../../../../lib/environment.js'
import { BATCH_GET_MAX_KEYS } from '../../../../lib/limits.js'
import { chunk } from '../../../../lib/util/collections.js'
import { matchesFilters, namedEventIds, rangeAroundIds } from '../../../replay/filters.js'
import { MAX_FAILED_NAMED } from '../../../replay/replay-plan.js'
import { inlineCommand } from '../../printed-command.js'
import { periodsSince } from '../../shared/deployment/expected-delivery.js'
import { takesOnlySources } from '../../shared/deployment/sources.js'
import { describeDeletedEvents } from '../../shared/rows/deleted-events.js'
import { ageText, isoTime, listFirst, plural } from '../../text.js'
import type { Finding } from '../results.js'
import type { Run } from './handled-runs.js'
import type { SecondRunRequest, SecondRunSource } from './source.js'

interface Survey {
  /** The events that will be reopened, by type. */
  readonly byType: Map<string, number>
  /** How many of those have had a second run in the range. */
  second: number
  /** How many events an earlier command has reopened, and this one sends. */
  reopened: number
  ranAgain: number
  /** How many events match the filters, whether they are sent or not. */
  matched: number
  /** The chosen events that the source does not have. */
  readonly unfound: Set<string>
}

const WHAT_REPEATS = {
  outside:
    'a call that has succeeded is made again, and so is its `save`. The handler gets `wasTried`. A provider that still knows the idempotency key will do nothing',
  transaction:
    "the first run's writes stay. What the handler added to a sum is added again, and what it put replaces any later change",
} as const

/** Reads the whole source. @throws what the source throws, the SDK's error */
export async function checkSecondRuns(
  source: SecondRunSource,
  request: SecondRunRequest,
): Promise<Finding[]> {
  const survey = await surveyEvents(source, request)
  return [
    ...describeNoMatch(survey, request),
    ...describeRepeats(survey, request),
    ...describeNamed(survey, request),
    ...describeForgotten(request),
    ...(await describeUnfound(survey, request)),
  ]
}

async function surveyEvents(
  source: SecondRunSource,
  { eventIds, filters }: SecondRunRequest,
): Promise<Survey> {
  const survey: Survey = {
    byType: new Map(),
    second: 0,
    reopened: 0,
    ranAgain: 0,
    matched: 0,
    unfound: new Set(eventIds),
  }
  const written = { since: filters.since, until: filters.until }
  for await (const item of source.read()) {
    if (item.kind !== 'event') continue
    const { event, run, leftOut } = item
    if (matchesFilters(event, written)) survey.unfound.delete(event.eventId)
    if (!matchesFilters(event, filters)) continue
    survey.matched += 1
    if (run.state === 'ranAgain') survey.ranAgain += 1
    if (leftOut !== undefined) continue
    if (run.state === 'reopened') survey.reopened += 1
    if (run.state !== 'handled') continue
    survey.byType.set(event.eventType, (survey.byType.get(event.eventType) ?? 0) + 1)
    if (run.isSecond) survey.second += 1
  }
  return survey
}

/** If the outbox has none of the chosen events, `describeUnfound` explains that. */
function describeNoMatch({ matched, unfound }: Survey, { runs, eventIds }: SecondRunRequest): Finding[] {
  const text = `${runs.consumer.name} handled ${plural(eventIds.size, 'event')} in that range, but this outbox has none of them that matches your filters`
  return matched === 0 && unfound.size < eventIds.size ? [{ kind: 'refusal', text }] : []
}

function describeRepeats({ byType, second, reopened }: Survey, { runs }: SecondRunRequest): Finding[] {
  const { name, effects, canPublish, mappingState } = runs.consumer
  const findings: Finding[] = []
  const warn = (text: string): number => findings.push({ kind: 'warning', text })
  if (byType.size > 0) {
    const types = [...byType].map(([type, count]) => `${count} ${type}`).join(', ')
    warn(`the handler that is deployed now runs once more for ${types}. Deploy the fix first`)
    warn(WHAT_REPEATS[effects === 'outside' ? effects : 'transaction'])
  }
  if (second > 0)
    warn(`for ${plural(second, 'event')} of those, the run in this range was already a second one`)
  if (reopened > 0)
    warn(
      `an earlier command reopened ${plural(reopened, 'event')} that ${name} has yet to handle, so those are sent too`,
    )
  if (mappingState === 'Disabled') warn(`${name} is paused, so its events wait until you resume it`)
  if (canPublish && byType.size + reopened > 0)
    findings.push({
      kind: 'mayPublish',
      text: `${name} can publish events, and other consumers would take those of a second run for new. A real run needs --may-publish`,
    })
  return findings
}

function describeNamed({ ranAgain }: Survey, { runs, eventIds, filters }: SecondRunRequest): Finding[] {
  const { name } = runs.consumer
  const named = namedEventIds(filters)
  if (named.length > 0 && ranAgain === named.length) {
    const text = `${name} has already run every event that you named again. For one more run, add a --since that is later than the run before`
    return [{ kind: 'refusal', text }]
  }
  const unhandled = named.filter((eventId) => !eventIds.has(eventId))
  const text = `${name} did not handle ${listFirst(unhandled)} in that range. To send an event that it has not handled, leave out --again`
  return unhandled.length === 0 ? [] : [{ kind: 'shortfall', text }]
}

/** Only today's inbox is searched, and it forgets. */
function describeForgotten({ runs, subscription, filters, clock }: SecondRunRequest): Finding[] {
  const { name, inbox } = runs.consumer
  if (filters.eventId !== undefined) return []
  const since = Date.parse(runs.range.since ?? '')
  const ttlSeconds = Math.min(inbox.ttlSeconds, subscription.shortestMemory ?? inbox.ttlSeconds)
  const knownSince = clock.now() - ttlSeconds * 1_000
  const findings: Finding[] = []
  if (since < knownSince)
    findings.push({
      kind: 'shortfall',
      text: `The inbox of ${name} forgets an event after ${ageText(ttlSeconds)}, so it may not know what was handled before ${isoTime(knownSince)}. Use a later --since`,
    })
  const [today, ...earlier] = periodsSince(subscription, since)
  if (earlier.some((one) => one.name && (one.name !== today?.name || one.inboxTable !== today.inboxTable)))
    findings.push({
      kind: 'elsewhere',
      text: `${name} has had another inbox since that time. What only that inbox knows is left out. ${inlineCommand('doctor')} says if it still has to be copied`,
    })
  return findings
}

/** An event that this outbox lacks is gone, or is another publisher's. If it cannot have expired here, it is most likely another's. */
async function describeUnfound(
  { unfound }: Survey,
  { deployment, runs, subscription, clock }: SecondRunRequest,
): Promise<Finding[]> {
  const isOwed = (run: Run | undefined): boolean =>
    run?.state === 'handled' || (run?.state === 'reopened' && !run.isSent)
  const owed: string[] = []
  for (const eventIds of chunk([...unfound], BATCH_GET_MAX_KEYS)) {
    const found = await runs.read(eventIds)
    owed.push(...eventIds.filter((_, at) => isOwed(found[at])))
  }
  if (owed.length === 0) return []
  const sources = parseSources(deployment.outbox.environment)
  const hasOtherSources = !subscription.patterns.every((pattern) => takesOnlySources(pattern, sources))
  const written = rangeAroundIds(owed)
  const isElsewhere =
    hasOtherSources && written && !(await describeDeletedEvents(deployment, written, clock.now()))
  const named = `${owed.slice(0, MAX_FAILED_NAMED).join(', ')}${owed.length > MAX_FAILED_NAMED ? ' and more' : ''}`
  const lacks = `This outbox lacks ${plural(owed.length, 'event')} that ${runs.consumer.name} handled in that range: ${named}`
  const other = 'If another outbox has published them, repeat the command with its --stack or --outbox'
  return isElsewhere
    ? [{ kind: 'elsewhere', text: `${lacks}. ${other}. What the last outbox still lacks is gone` }]
    : [{ kind: 'shortfall', text: `${lacks}. Their rows may have expired, or were erased. ${other}` }]
}
