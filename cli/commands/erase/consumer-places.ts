// Finds out which consumers still have events of the aggregate that `erase` was given. This file deletes nothing.
//
// It searches each consumer's dead letters first, and then checks whether each consumer's queue can still hold such an event.
// `unlisted-sources.ts` has the rules for a consumer that takes none of the sources that the outbox's stack lists.

import type { Feedback } from '../operation.js'
import type { ConsumersToSearch } from './consumers-to-search.js'
import type { Erasure } from './erasure.js'
import {
  judgeBySource,
  type LettersFinding,
  type ReadLetters,
  reportUnread,
  searchLetters,
} from './letters-place.js'
import { checkQueue, type QueueFinding } from './queue-place.js'
import { keepUnlistedEvents, searchUnlistedLetters } from './unlisted-sources.js'

export interface ConsumerFindings {
  /** The dead letters of the consumers that take a listed source. */
  readonly listed: readonly LettersFinding[]
  /** The dead letters of the consumers that only an unlisted source leads to. */
  readonly unlisted: readonly LettersFinding[]
  readonly queues: readonly QueueFinding[]
}

/** Never throws. @param earlier what an earlier search of the same consumers returned */
export async function searchConsumers(
  erasure: Erasure,
  consumers: ConsumersToSearch,
  read: ReadLetters,
  feedback: Feedback,
  earlier?: ConsumerFindings,
): Promise<ConsumerFindings> {
  const unlisted: LettersFinding[] = []
  for (const [at, target] of consumers.unlisted.targets.entries())
    unlisted.push(await searchUnlistedLetters(erasure, target, read, earlier?.unlisted[at]))
  const listed: LettersFinding[] = []
  for (const target of consumers.listed.targets)
    listed.push(await searchLetters(erasure, target, read, judgeBySource(erasure, target)))

  const looks = [...listed, ...unlisted].flatMap(({ look }) => look ?? [])
  const lettersReadAt = Math.max(...looks.map(({ readAt }) => readAt))
  const queues: QueueFinding[] = []
  for (const [at, { target, survey }] of looks.entries()) {
    const letters = survey.letters.map(({ shown }) => shown)
    queues.push(
      await checkQueue(erasure, { ...target, letters, lettersReadAt }, feedback, earlier?.queues[at]),
    )
  }
  return { listed: [...listed, ...reportUnknownConsumers(erasure, consumers)], unlisted, queues }
}

/** A rule or subscriber that could not be read may take only unlisted sources, so those sources' events stay. */
function reportUnknownConsumers(erasure: Erasure, { errors, listed }: ConsumersToSearch): LettersFinding[] {
  if (errors.length + listed.unread.length === 0) return []
  // If the consumers could not even be listed, there may be one with any pattern.
  const patterns = errors.length > 0 ? [undefined] : []
  const finding = keepUnlistedEvents(erasure, reportUnread(erasure, 'consumers', errors, patterns))
  return finding.gaps.length > 0 ? [finding] : []
}
