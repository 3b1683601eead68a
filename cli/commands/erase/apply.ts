// Erases the places in the order in which an event moves, so an event that moves on meanwhile is still found. Only the
// consumers of unlisted sources come earlier, because a failure there keeps events in the table and the archive.

import type { Feedback } from '../operation.js'
import { searchConsumers } from './consumer-places.js'
import { type Context, whyFailed } from './erasure.js'
import { type Finding, isListed, isReached, notReached } from './finding.js'
import { eraseLetters, type LettersFinding, type ReadLetters } from './letters-place.js'
import { eraseNotices, eraseRows } from './outbox-places.js'
import { hasUndelivered, type Result } from './result.js'
import type { Plan, Stores } from './search.js'
import { keepUnlistedEvents } from './unlisted-sources.js'

export async function applyPlan(
  context: Context,
  shown: Plan,
  stores: Stores,
  feedback: Feedback,
): Promise<Result> {
  const plan = await searchAgain(shown, stores.letters.createReader(), feedback)
  const { unlisted, table, notices, listed, archive, folders, queues, former } = plan.places
  const awaited = collectKept(queues)
  const erased: Finding[] = []
  const step = async <Found extends Finding>(
    places: readonly Found[],
    work: (found: Found) => Promise<Finding>,
  ): Promise<void> => {
    for (const found of places)
      erased.push(await unlessInterrupted(found, () => orNotReached(context, found, work), feedback))
  }
  const letters = (found: LettersFinding): Promise<Finding> => eraseLetters(context, found, awaited, feedback)

  await step(unlisted.filter(isListed), async (found) => {
    const left = await orNotReached(context, found, letters)
    return isReached(left) ? left : keepUnlistedEvents(plan.erasure, left)
  })
  const kept = collectKept([...erased, ...listed, ...queues, ...former])
  await step(table, (found) => eraseRows(context, found, kept, feedback))
  await step(notices, (found) => eraseNotices(context, found, feedback))
  await step(listed, letters)
  await step(archive, async (found) => (await stores.archive?.erase(kept, feedback)) ?? found)
  if (!feedback.isInterrupted()) erased.push(...[...folders, ...queues, ...former].filter(isListed))
  return { ...plan, erased, gaps: [plan, ...unlisted, ...queues, ...erased].flatMap(({ gaps }) => gaps) }
}

/** A dead letter of the plan may have been redriven while the user read the plan. The event's row must stay then. */
async function searchAgain(plan: Plan, read: ReadLetters, feedback: Feedback): Promise<Plan> {
  if (!hasUndelivered(plan)) return plan
  const { erasure, consumers, places } = plan
  return {
    ...plan,
    places: { ...places, ...(await searchConsumers(erasure, consumers, read, feedback, places)) },
  }
}

function collectKept(findings: readonly Finding[]): Set<string> {
  return new Set(findings.flatMap(({ kept = [] }) => kept))
}

/** A place that fails must not keep the other places from being erased. */
function orNotReached<Found extends Finding>(
  context: Context,
  found: Found,
  work: (found: Found) => Promise<Finding>,
): Promise<Finding> {
  return work(found).catch((error: unknown) => ({
    ...found,
    events: 0,
    gaps: [notReached(whyFailed(error, context))],
  }))
}

async function unlessInterrupted(
  found: Finding,
  work: () => Promise<Finding>,
  { isInterrupted }: Feedback,
): Promise<Finding> {
  const erased = isInterrupted() ? { ...found, events: 0 } : await work()
  return isInterrupted() ? { ...erased, gaps: [notReached('interrupted: run it again')] } : erased
}
