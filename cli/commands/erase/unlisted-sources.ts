// A consumer that takes none of the outbox's listed sources may be another service's. So such a consumer fails the erasure
// only if it cannot be read, or on evidence: the pattern takes one of the aggregate's events, or a dead letter is from this
// outbox. After a failure the events stay, because the next run needs that evidence.
//
// The report can leave out two kinds of receiver. A consumer of only unlisted sources that has neither a rule nor alarms
// is found only if it shares a stack with the outbox or one of its consumers. And the user's own rule for an unlisted
// source is named only while the aggregate still has an event with that source, so a second run does not name it.

import { parseSources } from '../../../lib/environment.js'
import { eventIdWords, inlineCommand } from '../printed-command.js'
import { type Letter, letterId } from '../shared/consumers/letter.js'
import { listUnlistedSources } from '../shared/deployment/row-sources.js'
import { listFirst } from '../text.js'
import { formatConsumerFlags } from './consumer-flags.js'
import type { UnlistedTarget } from './consumers-to-search.js'
import { type Erasure, isBare, listMatching, type PublishedEvent } from './erasure.js'
import { type Finding, notChecked, notReached } from './finding.js'
import { type LettersFinding, type ReadLetters, searchLetters } from './letters-place.js'
import { isSameAggregate, type Judge } from './whose-letters.js'

/** Never throws. The evidence of an `earlier` search still counts. */
export async function searchUnlistedLetters(
  erasure: Erasure,
  target: UnlistedTarget,
  read: ReadLetters,
  earlier?: Finding,
): Promise<LettersFinding> {
  const taken = listMatching(erasure, target.patterns)
  const judge = createJudge(erasure, target, taken)
  const finding = await searchLetters(erasure, target, read, judge)
  const { ours, doubts } = judge(finding.look?.survey.letters ?? [])
  const hadEvidence = earlier !== undefined && earlier.isOnlyChecked !== true
  return finding.isUnread || hadEvidence || taken.length + ours.length + doubts.length > 0
    ? finding
    : withoutEvidence(finding)
}

/** Makes a finding harmless: what was not reached is only not checked, and nothing is erased in the place. */
export function withoutEvidence<Found extends Finding>(finding: Found): Found {
  const gaps = finding.gaps.map((gap) =>
    gap.kind === 'notReached' ? notChecked(finding.place, gap.why) : gap,
  )
  return { ...finding, undelivered: [], gaps, isOnlyChecked: true }
}

/** Leaves the rows and archive lines of unlisted sources to the next run, and adds a gap for each such source. */
export function keepUnlistedEvents<Found extends Finding>(erasure: Erasure, finding: Found): Found {
  const events = [...erasure.published.values()]
  const sources = listUnlistedSources(erasure, events)
  const gaps = sources.map((source) =>
    notReached(`the events of ${source} are kept, because the next run needs them to find their consumers`),
  )
  const kept = events.filter(({ source = '' }) => sources.includes(source)).map(({ eventId }) => eventId)
  return { ...finding, gaps: [...finding.gaps, ...gaps], kept: [...(finding.kept ?? []), ...kept] }
}

function createJudge(
  erasure: Erasure,
  { name, stack }: UnlistedTarget,
  taken: readonly PublishedEvent[],
): Judge {
  const flags = formatConsumerFlags(name, stack)
  const classify = createClassifier(erasure, taken)
  return (letters) => {
    const select = (kind: LetterKind): Letter[] => letters.filter((letter) => classify(letter) === kind)
    return {
      ours: select('ours'),
      doubts: describeLetters(select('likely'), flags),
      unchecked: describeLetters(select('possible'), flags).map((why) => ({
        kind: 'notChecked',
        place: `consumer ${name}`,
        why,
        consumerToCheck: name,
      })),
    }
  }
}

/**
 * - `ours`: the table or the archive has the letter's event.
 * - `likely`: the letter has a listed source, or can be one of the aggregate's bare events.
 * - `possible`: the letter names no aggregate, or has only the aggregate's name, which another service can use too.
 */
type LetterKind = 'ours' | 'likely' | 'possible' | 'unrelated'

function createClassifier(
  { aggregate, outbox, published }: Erasure,
  taken: readonly PublishedEvent[],
): (letter: Letter) => LetterKind {
  const listed = parseSources(outbox.environment)
  const takesBareEvent = taken.some(isBare)
  return ({ shown, source, writtenFor }) => {
    const event = published.get(letterId(shown))
    // Another service can forward an event under its own source or type, and keep the ID.
    const isPublished =
      event !== undefined && shown.type === event.type && (source ?? event.source) === event.source
    if (writtenFor === undefined) return isPublished || takesBareEvent ? 'likely' : 'possible'
    if (!isSameAggregate(writtenFor, aggregate)) return 'unrelated'
    if (isPublished) return 'ours'
    return source !== undefined && listed.includes(source) ? 'likely' : 'possible'
  }
}

/** One line for the user, if there are letters. */
function describeLetters(letters: readonly Letter[], flags: string): string[] {
  const ids = letters.map(({ shown }) => letterId(shown))
  if (ids[0] === undefined) return []
  const show = inlineCommand(`show ${flags} ${eventIdWords(ids[0])}`)
  return [
    `these dead letters may be the aggregate's: ${listFirst(ids)}. Look at each with ${show}. Drop it only if this outbox sent it for this aggregate. Otherwise its owner must redrive it`,
  ]
}
