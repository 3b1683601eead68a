// `drop --consumer X --type T` also gives up the timers that were written while X took T, if X no longer takes that type.
// Otherwise `verify` calls each of them missing once it is sent (`shared/deployment/stranded-timers.ts`). The drop only writes a
// record, which covers the timers that are still scheduled too.

import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { parseSubscribed } from '../../../lib/subscribed-variable.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { isSameQueue } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import { ALL_TIMERS, putDropRecord } from '../shared/events/drop-records.js'
import type { DropOptions } from './options.js'

/**
 * The selected types that the consumer once took, and no longer takes. There are none with any other filter.
 *
 * @throws CliError, the SDK's error
 */
export async function findFormerTypes(
  { consumer, clock }: DeadLetters,
  deployment: Deployment,
  { type = [], aggregate, error, context, consumerStack }: DropOptions,
): Promise<string[]> {
  if ((aggregate ?? error ?? context) !== undefined) return []
  // The stack's history is long, and the dead letters of a type that has a handler must not depend on it.
  const { hasHandler } = parseSubscribed({ [ENVIRONMENT.subscribed]: consumer.subscribed })
  const unhandled = [...new Set(type)].filter((one) => hasHandler?.(one) === false)
  if (unhandled.length === 0) return []
  const search = { now: clock.now(), since: 0, consumer: consumer.name, consumerStack }
  const { subscriptions, unread } = await readSubscriptions(deployment, search)
  if (unread[0] !== undefined) throw unread[0].error
  const own = subscriptions.find(({ queueArn }) => isSameQueue(queueArn, consumer.queueUrl))
  return unhandled.filter((one) => own?.periods.some(({ handles }) => handles?.(one)))
}

/** @throws the SDK's error */
export async function dropTimers(
  { clients, consumer, clock }: DeadLetters,
  { outbox }: Deployment,
  types: readonly string[],
  droppedBy: string,
): Promise<void> {
  const droppedAt = new Date(clock.now()).toISOString()
  const noEvent = { messageId: null, eventId: null, aggregateType: null, aggregateId: null }
  for (const eventType of types) {
    const record = {
      droppedAt,
      droppedBy,
      consumer: consumer.name,
      eventType,
      reason: ALL_TIMERS,
      ...noEvent,
    }
    await clients.documents.send(new PutCommand(putDropRecord(outbox, record)))
  }
}
