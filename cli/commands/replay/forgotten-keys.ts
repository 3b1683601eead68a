// A provider may have forgotten the idempotency key of an event that a consumer tried long ago, as `old-tries.ts` explains.
// A replay of such an event needs `--include-old`. In a consumer's range, the event is otherwise left out. A bus cannot carry
// that flag to the consumer, so a replay to the bus is incomplete even with it.

import { isDenied } from '../errors.js'
import { inlineCommand } from '../printed-command.js'
import { findOldTries, oldTriesBefore, tooLongAgo } from '../shared/consumers/old-tries.js'
import { type Consumer, type ConsumerAddress, explainReadError } from '../shared/deployment/consumer.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { shellWord } from '../text.js'
import { readEventsToSend } from './events-to-send.js'
import { type Replay, sourceBefore } from './forgotten-events.js'
import { findReceivers } from './receivers.js'

const RISK = 'The provider may have forgotten the idempotency key, so the effect could happen again'
const MAX_NAMED = 5

/** A consumer, and why it would refuse an event of the replay. */
interface OldTries {
  readonly name: string
  readonly why: string
}

/**
 * Undefined if no outside effect of the replay has an old, unfinished try.
 *
 * @param to the consumer, unless the replay goes to the bus
 * @throws what the source throws, the SDK's error
 */
export async function describeForgottenKeys(
  deployment: Deployment,
  replay: Replay,
  to: ConsumerAddress | undefined,
  now: number,
): Promise<string | undefined> {
  const [first] = await findConsumersWithOldTries(deployment, replay, to, now)
  return first && `${first.why}. ${RISK}. A real run needs --include-old`
}

/**
 * For a replay to the bus with `--include-old`: one sentence for each consumer that will refuse an old event.
 *
 * @throws what the source throws, the SDK's error
 */
export async function describeUnreachedConsumers(
  deployment: Deployment,
  replay: Replay,
  now: number,
): Promise<string[]> {
  const found = await findConsumersWithOldTries(deployment, replay, undefined, now)
  return found.map(
    ({ name, why }) =>
      `${why}. --include-old does not reach a consumer through the bus, so such an event becomes a dead letter with ` +
      `RetryTooLate. To try it again, run ${inlineCommand(`redrive --consumer ${shellWord(name)} <event> --include-old`)}`,
  )
}

async function findConsumersWithOldTries(
  deployment: Deployment,
  replay: Replay,
  to: ConsumerAddress | undefined,
  now: number,
): Promise<OldTries[]> {
  if (replay.plan.subscribed || replay.before?.isStarted) return []
  const found: OldTries[] = []
  for (const consumer of await findReceivers(deployment, to)) {
    if (consumer.effects !== 'outside') continue
    const why = await describeOldTries(deployment, consumer, replay, now)
    if (why !== undefined) found.push({ name: consumer.name, why })
  }
  return found
}

async function describeOldTries(
  { clients }: Deployment,
  consumer: Consumer,
  replay: Replay,
  now: number,
): Promise<string | undefined> {
  const oldBefore = oldTriesBefore(consumer, now)
  if ((Date.parse(replay.found.oldest ?? '') || 0) >= oldBefore) return undefined
  const mayHaveTried = `${consumer.name} may have tried an event's outside effect ${tooLongAgo(consumer)}`
  const source = sourceBefore(replay, oldBefore)
  if (source === undefined) return `${mayHaveTried}, and EventBridge does not say which events it sends`
  const tried: string[] = []
  for await (const events of readEventsToSend(source, replay))
    try {
      const eventIds = events.map(({ eventId }) => eventId)
      tried.push(...(await findOldTries(clients, consumer, eventIds, now)))
    } catch (error) {
      if (!isDenied(error)) throw error
      return `${mayHaveTried}, and its inbox cannot be read: ${explainReadError(error, {})}`
    }
  if (tried.length === 0) return undefined
  const more = tried.length > MAX_NAMED ? ` and ${tried.length - MAX_NAMED} more` : ''
  return `${consumer.name} first tried ${tried.slice(0, MAX_NAMED).join(', ')}${more} ${tooLongAgo(consumer)}, and has not finished`
}
