// How long a consumer's events may wait before `consumer-stalled` fires.

import { Duration } from 'aws-cdk-lib'
import { QUEUE_RETENTION } from '../queue.js'
import { relaySettings } from '../relay.js'
import { rescueDelay, sweeperSettings } from '../sweeper.js'
import { DAY_SECONDS, seconds, validateDuration } from '../synth/validation.js'

/** How long a healthy consumer can take. */
export interface ConsumerPace {
  /** The longest time that an event waits in the queue. */
  readonly backlogAlarmAfter: Duration
  /** The longest time between two receives of a message that is held, or whose function does not run. */
  readonly betweenReceives: Duration
  /** The longest time that the outbox takes to deliver a missing event. Only set if the consumer waits for those. */
  readonly gapOverdueAfter?: Duration
}

/** The waits that depend on the function's timeout. */
export interface ConsumerWaits {
  readonly visibilityTimeout: Duration
  readonly hold?: { readonly retryAfter?: Duration }
}

interface PaceOptions extends Partial<ConsumerWaits> {
  readonly backlogAlarmAfter?: Duration
  readonly retention?: Duration
  readonly outbox?: { readonly rescueDelay?: Duration }
}

/** A consumer that only knows the bus assumes an outbox with default settings. */
export function consumerPace(options: PaceOptions): ConsumerPace {
  const { backlogAlarmAfter, visibilityTimeout, hold, outbox } = options
  const waits = [visibilityTimeout, hold?.retryAfter].map((wait) => knownSeconds(wait) ?? 0)
  return {
    backlogAlarmAfter:
      backlogAlarmAfter ?? Duration.seconds(Math.min(DAY_SECONDS, Math.floor(retentionSeconds(options) / 4))),
    betweenReceives: Duration.seconds(Math.max(...waits)),
    gapOverdueAfter: hold && (outbox?.rescueDelay ?? rescueDelay(sweeperSettings({}, relaySettings({})))),
  }
}

export function validatePace(options: PaceOptions): string[] {
  if (options.backlogAlarmAfter === undefined) return []
  return validateDuration(
    'backlogAlarmAfter',
    options.backlogAlarmAfter,
    1,
    Math.floor(retentionSeconds(options) / 2),
    "at most half of the queue's retention, so that you have time to act",
  )
}

function retentionSeconds({ retention }: PaceOptions): number {
  return knownSeconds(retention) ?? seconds(QUEUE_RETENTION)
}

/** The settings of your own queue can be parameters of the stack. */
function knownSeconds(duration: Duration | undefined): number | undefined {
  return duration === undefined || duration.isUnresolved() ? undefined : seconds(duration)
}
