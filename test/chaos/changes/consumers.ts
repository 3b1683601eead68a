import { Duration } from 'aws-cdk-lib'
import { addChaosConsumer, type Shape } from '../consumers.js'
import { byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import type { AddTargets, ChaosStack } from '../stack.js'

export type Shapes = Readonly<Record<ConsumerName, Shape>>

/**
 * The consumers start with the product's defaults, because the promised times are made for those. Only held events are
 * checked less often, or they would be most of the run's work.
 */
export const FIRST_SHAPES: Shapes = byConsumer(() => ({ hold: { retryAfter: Duration.minutes(10) } }))

export const OUTBOX_PROPS: ChaosStack['props'] = {
  // The alarms need real schedules. A sweep every minute would be most of the run's work.
  sweeper: { interval: Duration.minutes(5) },
  // The operator replays a time range to a consumer that was disconnected.
  archive: true,
}

export function deployedConsumers(shapes: Shapes): ConsumerName[] {
  return CONSUMERS.filter((name) => shapes[name].isRemoved !== true)
}

/** The consumers that get a new queue, and so a new rule or subscriber. */
export function newlyConnected(before: Shapes, after: Shapes): ConsumerName[] {
  return deployedConsumers(after).filter((name) => {
    const [was, is] = [before[name], after[name]]
    return was.isRemoved === true || was.id !== is.id || was.fifo !== is.fifo
  })
}

export function addShapedConsumers(shapes: Shapes, seed: number): AddTargets {
  return async (outbox, bundle) => {
    for (const name of CONSUMERS) await addChaosConsumer(outbox, bundle, name, { ...shapes[name], seed })
  }
}
