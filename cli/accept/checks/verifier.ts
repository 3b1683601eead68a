// Runs the hourly check under its own role. One of two events has no inbox record, so it must be missing.

import { DeleteItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { inboxKey } from '../../../lib/consumer/inbox/inbox-store.js'
import { DEFAULT_KEYS } from '../../../lib/environment.js'
import { checkpointKey, parseCheckpoint } from '../../verifier/checkpoint.js'
import { SKIPPED_MS } from '../../verifier/run-summary.js'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import type { ItemKey } from '../probe/protocol.js'
import { isFiring, METRIC_DELAY, readMetric } from './cloudwatch.js'
import { alarmOf } from './consumer-alarms.js'
import { type Patience, poll, shared } from './context.js'
import { readItem, SOON } from './evidence.js'
import { commit } from './probe.js'
import { invokeScheduled } from './schedules.js'

const CONSUMER = 'Verified'
const INBOX = `${CONSUMER}Inbox`
const DEPENDENTS = ['lib/cdk/grants/verifiers.ts', 'docs/verify.md#the-hourly-check']
const SAVED = 'has the missing event'
/** Throttling can delay the run's start, and the run then waits for the missing event. */
const RUN_TIME: Patience = { within: 360 }

function recordKey(eventId: string): ItemKey {
  return inboxKey(CONSUMER, eventId, { partitionKey: 'pk' }) as ItemKey
}

/** Commits an event, and waits until it is handled. Returns its ID. */
async function deliverEvent(context: CheckContext, aggregateId: string): Promise<string> {
  const [{ eventId }] = await commit(context, 'Paused', { aggregateType: 'Fifo', aggregateId })
  const record = await poll(context, SOON, () => readItem(context, INBOX, recordKey(eventId)), Boolean)
  if (record === undefined) throw new CannotRun(`${CONSUMER} did not handle its event.`)
  return eventId
}

/** Loses an event, and starts a run once the event is old enough. Returns its ID. */
const lostEvent = shared(async (context): Promise<string> => {
  const { client, output, clock } = context
  await deliverEvent(context, 'verified')
  const eventId = await deliverEvent(context, 'lost')
  await client(DynamoDBClient).send(
    new DeleteItemCommand({ TableName: output(INBOX), Key: { pk: { S: recordKey(eventId).pk } } }),
  )
  await clock.sleep(SKIPPED_MS + 10_000)
  await invokeScheduled(context, 'VerifySchedule', 'Event')
  return eventId
})

/** The first run saves an empty checkpoint before it checks anything, so the item alone proves too little. */
async function describeCheckpoint(context: CheckContext, lostId: string): Promise<string> {
  const key = checkpointKey(
    { name: context.output('PausedName'), keys: DEFAULT_KEYS },
    context.output('Region'),
  )
  const item = await readItem(context, 'PausedTable', key as ItemKey)
  const checkpoint = item && parseCheckpoint(item)
  if (checkpoint === undefined) return 'no checkpoint'
  const lost = checkpoint.open.find(({ eventId }) => eventId === lostId)
  if (!lost?.missedBy.includes(CONSUMER)) return 'lacks the missing event'
  return checkpoint.until > lost.publishedAt ? SAVED : 'did not advance'
}

export const VERIFIER_CHECKS: readonly Check[] = [
  {
    id: 'hourly-check',
    kind: 'requirement',
    assumption:
      "The scheduled check's role can read all that an hourly run needs, and one missing event raises its alarm.",
    dependents: DEPENDENTS,
    expected: '1 missing, ALARM',
    run: async (context) => {
      await lostEvent(context)
      const alarm = await poll(context, METRIC_DELAY, () => alarmOf(context, 'EventsMissing'), isFiring)
      const counts = await readMetric(context, alarm)
      if (counts.length === 0) return 'the run failed'
      return `${Math.max(...counts)} missing, ${alarm.StateValue}`
    },
  },
  {
    id: 'hourly-checkpoint',
    kind: 'requirement',
    assumption:
      "The hourly check may save its checkpoint in the outbox's table, and keeps a missing event there for the next run.",
    dependents: ['cli/verifier/checkpoint.ts', ...DEPENDENTS],
    expected: SAVED,
    run: async (context) => {
      const eventId = await lostEvent(context)
      return poll(
        context,
        RUN_TIME,
        () => describeCheckpoint(context, eventId),
        (found) => found === SAVED,
      )
    },
  },
]
