// A local cloud starts at the real time of day, and scheduled `verify` runs at a full hour. Without these functions, a
// test would meet a run that it did not start, but only at some times of day.

import type { LocalCloud } from 'serverless-outbox/local'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'

/** A run can wait this long for a queue's counts. */
const RUN_TIME = 2 * MINUTE

const untilFullHour = ({ clock }: LocalCloud): number => HOUR - (clock.now() % HOUR)

/** Lets the next full hour's run start and finish, so that no other starts for almost an hour. */
export function passFullHour(cloud: LocalCloud): Promise<void> {
  return cloud.clock.advance(untilFullHour(cloud) + RUN_TIME)
}

/**
 * Passes the full hour if it is under ten minutes away. A cloud without scheduled `verify` keeps its time, because some
 * tests compare that with the real time.
 */
export async function avoidFullHour(cloud: LocalCloud): Promise<void> {
  const schedules = cloud.resources('AWS::Scheduler::Schedule')
  const hasVerify = schedules.some(({ logicalId }) => logicalId.includes('VerifySchedule'))
  if (hasVerify && untilFullHour(cloud) < 10 * MINUTE) await passFullHour(cloud)
}
