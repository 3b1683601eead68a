import type { Ledger, LocalCloud } from 'serverless-outbox/local'
import { METRIC } from '../../lib/telemetry/names.js'
import type { BrokenEvent } from './dead-letter-stage.js'
import type { OrdersClient } from './orders-client.js'
import type { Progress } from './output.js'

export interface OutageStage {
  readonly cloud: LocalCloud
  readonly ledger: Ledger
  readonly client: OrdersClient
  readonly brokenEvent: BrokenEvent
  readonly progress: Progress
}

const OUTAGE_MINUTES = 10
/** How long to wait for missing events. */
const MAX_WAIT_MINUTES = 60

const CONCURRENT_CALLERS = 8

/**
 * Places orders while EventBridge is down: half at the start, half in the middle. The last order's payment is entered
 * by hand, with a typo. Returns the number of events committed during the outage.
 */
export async function runOutage(
  { cloud, ledger, client, brokenEvent, progress }: OutageStage,
  orders: number,
): Promise<number> {
  const before = ledger.balance()
  progress.print(
    `\nEventBridge goes down for ${OUTAGE_MINUTES} simulated minutes. Customers can still order,`,
  )
  progress.print('because each event is saved with its order and waits in the table.')
  const end = cloud.faults.outage('events')
  const first = cloud.clock.now()
  const order = async (index: number): Promise<void> => {
    const orderId = await client.place()
    if (index < orders - 1) await client.pay(orderId)
    else await brokenEvent.enter(orderId)
  }
  const half = Math.ceil(orders / 2)
  await progress.each('  Orders while it is down', half, CONCURRENT_CALLERS, order)
  await cloud.clock.advance(`${OUTAGE_MINUTES / 2}m`)
  await progress.each('  Some more', orders - half, CONCURRENT_CALLERS, (index) => order(half + index))
  await cloud.clock.advance(`${OUTAGE_MINUTES / 2}m`)

  const { acknowledged, arrived } = ledger.balance()
  const committed = acknowledged - before.acknowledged
  progress.print(
    `  Every request succeeded: ${committed} events are committed, and ${arrived - before.arrived} have arrived.`,
  )
  const age = minutes(cloud.clock.now() - first)
  progress.print(
    `  The oldest has waited ${age}. ` +
      `The metric ${METRIC.oldestPendingAge} shows ${await pendingAge(cloud)}, ` +
      'so that is the one to alarm on.',
  )
  end()
  return committed
}

/** Advances the clock until at most `allowedMissing` events are missing, or the wait times out. */
export async function waitForBacklog(
  { cloud, ledger, progress }: OutageStage,
  allowedMissing: number,
): Promise<void> {
  const missing = (): number => ledger.balance().lost.length - allowedMissing
  let waited = 0
  for (; waited < MAX_WAIT_MINUTES && missing() > 0; waited += 1) await cloud.clock.advance('1m')
  progress.print(
    missing() > 0
      ? `EventBridge is back, but after ${waited} min ${missing()} events have not arrived.`
      : `EventBridge is back. ${waited} min later, all of those events have arrived except one (see below).`,
  )
}

/** The last value that the sweeper reported to CloudWatch. */
async function pendingAge(cloud: LocalCloud): Promise<string> {
  const points = await cloud.metrics({ name: METRIC.oldestPendingAge })
  const latest = [...points].sort((a, b) => a.at.getTime() - b.at.getTime()).at(-1)
  return latest === undefined ? 'nothing' : minutes(latest.value * 1_000)
}

function minutes(milliseconds: number): string {
  return `${Math.round(milliseconds / 60_000)} min`
}
