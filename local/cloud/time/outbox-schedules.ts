// All that `clock.skip` knows about the outbox. A schedule that is not recognised here runs every time.

import { AwsError } from '../core/errors.js'
import { asRecord, type JsonRecord, recordsIn } from '../core/json.js'
import type { Service } from '../core/service.js'
import { callEngine, type DynamoDbEngine } from '../dynamodb/dynamodb-engine.js'
import { internalCall } from '../iam/service-lookups.js'
import type { TimeRange } from '../metrics/metric-store.js'
import type { Schedule } from '../scheduler/schedule.js'
import type { Routine } from '../scheduler/timers.js'
import { DAY, HOUR, MINUTE } from './clock.js'

const NEVER = Number.POSITIVE_INFINITY
const KEEPER_INTERVAL = 15 * MINUTE

/** The times in which an alarm misses runs because they were skipped. */
export function excusedTimes(alarmName: string, skips: readonly TimeRange[]): readonly TimeRange[] {
  if (alarmName.endsWith('-verify-failing')) return skips.map(({ from }) => ({ from, to: NEVER }))
  return /-(?:no-heartbeat|keeper-failing)$/.test(alarmName) ? skips : []
}

interface Services {
  readonly region: string
  readonly lambda: Service
  readonly engine: () => Promise<DynamoDbEngine>
  readonly filledQueues: () => readonly string[]
}

/** Recognises the outbox's own schedules. */
export function outboxRoutine({ description, target }: Schedule, services: Services): Routine | undefined {
  switch (description) {
    case 'Sweeps the outbox':
      return orEveryRun(async (_due, horizon) =>
        firstDueRow(await variablesOf(target.arn, services), horizon, services),
      )
    case 'Moves old dead letters to S3':
      return orEveryRun(async (due) => {
        // A keeper's queues are named in its variables, or in its input if it is shared.
        const settings = JSON.stringify([await variablesOf(target.arn, services), target.input])
        if (!services.filledQueues().some((name) => settings.includes(name))) return NEVER
        // A letter must move during its second week, so the first run of each day is enough.
        return Math.ceil((due - KEEPER_INTERVAL + 1) / DAY) * DAY
      })
    case 'Starts the hourly check':
    case 'Starts the nightly check':
      // The next hourly run would read every skipped hour, with 32 queries for each.
      return 'off'
    default:
      return undefined
  }
}

/** If the function, the table or the index is gone, every run must meet that. */
function orEveryRun(routine: Exclude<Routine, 'off'>): Routine {
  return (due, horizon) =>
    routine(due, horizon).catch((error: unknown) => {
      if (error instanceof AwsError) return due
      throw error
    })
}

async function variablesOf(FunctionName: string, { lambda }: Services): Promise<JsonRecord> {
  const call = internalCall('lambda', 'GetFunctionConfiguration', { FunctionName })
  const configuration = await lambda.actions[call.operation]?.(call)
  return asRecord(asRecord(configuration?.['Environment'])['Variables'])
}

/** Reads the sweeper's own index, straight from the engine. So no fault, policy or recording applies. */
async function firstDueRow(variables: JsonRecord, horizon: number, services: Services): Promise<number> {
  let first = NEVER
  let start: unknown
  do {
    const page = await callEngine(await services.engine(), 'Scan', {
      TableName: variables['OUTBOX_TABLE_NAME'],
      IndexName: 'outbox-by-owner',
      FilterExpression: 'obDue < :horizon',
      ExpressionAttributeValues: { ':horizon': { S: new Date(horizon + MINUTE).toISOString() } },
      ExclusiveStartKey: start,
    })
    for (const { obShard, obDue } of recordsIn(page['Items'])) {
      const [owner, region] = String(asRecord(obShard)['S']).split('#')
      // A dead letter waits for an operator.
      if (owner === 'D' || region !== services.region) continue
      const due = Date.parse(String(asRecord(obDue)['S']).replace(/Z.*/, 'Z')) || 0
      // The archive collects due rows for an hour.
      first = Math.min(first, owner === 'A' ? due + HOUR : due)
    }
    start = page['LastEvaluatedKey']
  } while (start !== undefined)
  return first
}
