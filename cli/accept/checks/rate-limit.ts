import { CannotRun, type Check, type CheckContext } from '../check.js'
import { type Effect, itemKey, LIMITED_CONSUMERS, STARTS_ID, STARTS_PER_SECOND } from '../probe/protocol.js'
import { poll } from './context.js'
import { delivering } from './delivery.js'
import { LATER, missing, readItem } from './evidence.js'
import { commit } from './probe.js'

/** Both consumers get each event, so their turns take about ten seconds. */
const EVENTS = 10
/**
 * A function that wakes up late moves one start into the next second, which says nothing about the limit's item. If each
 * consumer kept to the rate on its own, a second would still have more starts than this.
 */
const MAX_STARTS = STARTS_PER_SECOND + 1
const WITHIN_LIMIT = 'no second had too many starts'

export const CONSUMER_RATE_LIMIT: Check = {
  id: 'consumer-rate-limit',
  kind: 'requirement',
  assumption: 'Two consumers that share a `RateLimit` together start no more handlers than it allows.',
  dependents: [
    'lib/consumer/rate-limit/turns.ts',
    'lib/consumer/rate-limit/turns-item.ts',
    'lib/cdk/consumer/rate-limit.ts',
    'docs/rate-limits.md',
  ],
  expected: WITHIN_LIMIT,
  run: async (context) => {
    await delivering(context)
    // Each event has its own aggregate, or the consumers would run them one after the other anyway.
    const events = await commit(
      context,
      'Main',
      ...Array.from({ length: EVENTS }, (_, index) => ({
        aggregateType: 'Limited' as const,
        aggregateId: `limited-${index}`,
      })),
    )
    const countMissing = (starts: readonly Effect[][]): number =>
      starts.flatMap((ofOne) => missing(events, ofOne)).length
    const starts = await poll(
      context,
      LATER,
      () => Promise.all(LIMITED_CONSUMERS.map((name) => readStarts(context, name))),
      (read) => countMissing(read) === 0,
    )
    if (countMissing(starts) > 0) return `${countMissing(starts)} handlers never started`

    const times = starts.map((ofOne) => ofOne.map(({ at }) => at))
    const all = times.flat()
    const most = Math.max(...all.map((from) => all.filter((at) => at >= from && at < from + 1_000).length))
    const detail = `The busiest second had ${most} starts, at a limit of ${STARTS_PER_SECOND}.`
    if (most > MAX_STARTS) return { actual: 'a second had too many starts', detail }
    if (times.some((one) => times.some((other) => Math.max(...one) < Math.min(...other))))
      throw new CannotRun('One consumer had finished before the other began.')
    return { actual: WITHIN_LIMIT, detail }
  },
}

async function readStarts(context: CheckContext, consumer: string): Promise<Effect[]> {
  const item = await readItem(context, `${consumer}Inbox`, itemKey('EFFECTS', STARTS_ID))
  return (item?.['effects'] ?? []) as Effect[]
}
