import { uuidv7 } from 'uuidv7'
import { NO_PROGRESS, type ReplayPlan, type ReplayRecord } from './replay-plan.js'

interface NewRecordOptions {
  readonly outboxName: string
  readonly by: string
  readonly plan: ReplayPlan
  /** Milliseconds since the epoch. */
  readonly now: number
  /** The record of the run being resumed. */
  readonly before?: ReplayRecord
}

/** Builds the record for a run of a replay, a resend or a redrive. */
export function newRecord({ outboxName, by, plan, now, before }: NewRecordOptions): ReplayRecord {
  const time = new Date(now).toISOString()
  return {
    id: before?.id ?? uuidv7(),
    outbox: outboxName,
    by: before?.by ?? by,
    ...(before === undefined ? {} : { resumedBy: by }),
    startedAt: before?.startedAt ?? time,
    updatedAt: time,
    state: 'running',
    run: uuidv7(),
    plan,
    progress: before?.progress ?? NO_PROGRESS,
    ...(before?.isStarted === undefined ? {} : { isStarted: before.isStarted }),
    failedEvents: before?.failedEvents ?? [],
  }
}
