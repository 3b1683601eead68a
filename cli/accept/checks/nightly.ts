// Runs the nightly check once, under its own role. One of two events has no inbox record, so it must be missing.

import { DeleteItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { inboxKey } from '../../../lib/consumer/inbox/inbox-store.js'
import { SKIPPED_MS } from '../../verifier/run-summary.js'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import type { ItemKey } from '../probe/protocol.js'
import { isFiring, METRIC_DELAY, readAlarms, readMetric } from './cloudwatch.js'
import { poll } from './context.js'
import { readItem, SOON } from './evidence.js'
import { commit } from './probe.js'

const CONSUMER = 'Verified'
const INBOX = `${CONSUMER}Inbox`

/** Commits an event, and waits until it is handled. Returns the key of its inbox record. */
async function deliverEvent(context: CheckContext, aggregateId: string): Promise<ItemKey> {
  const [{ eventId }] = await commit(context, 'Paused', { aggregateType: 'Fifo', aggregateId })
  const key = inboxKey(CONSUMER, eventId, { partitionKey: 'pk' }) as ItemKey
  const record = await poll(context, SOON, () => readItem(context, INBOX, key), Boolean)
  if (record === undefined) throw new CannotRun(`${CONSUMER} did not handle its event.`)
  return key
}

export const NIGHTLY_CHECK: Check = {
  id: 'nightly-check',
  kind: 'requirement',
  assumption:
    "The nightly check's role can read all that `verify` needs, and one missing event raises its alarm.",
  dependents: ['lib/cdk/grants/verifiers.ts', 'docs/nightly-check.md'],
  expected: '1 missing, ALARM',
  run: async (context) => {
    const { client, output, clock } = context
    await deliverEvent(context, 'verified')
    const { pk } = await deliverEvent(context, 'lost')
    await client(DynamoDBClient).send(
      new DeleteItemCommand({ TableName: output(INBOX), Key: { pk: { S: pk } } }),
    )
    await clock.sleep(SKIPPED_MS + 10_000)
    await client(LambdaClient).send(
      new InvokeCommand({ FunctionName: output('Verifier'), InvocationType: 'Event' }),
    )
    const [alarm] = await poll(
      context,
      METRIC_DELAY,
      () => readAlarms(context, [output('EventsMissing')]),
      ([one]) => isFiring(one),
    )
    const counts = await readMetric(context, alarm)
    if (counts.length === 0) return 'the run failed'
    return `${Math.max(...counts)} missing, ${alarm.StateValue}`
  },
}
