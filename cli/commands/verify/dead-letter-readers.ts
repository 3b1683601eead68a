// A function that reads a consumer's dead-letter queue leaves no trace of the events that it takes, so they are missing.
// That function may have refunded an order that a resend would then ship. Only a person can tell.

import { listMappings } from '../shared/aws/mappings.js'
import { queueAttributes } from '../shared/aws/queues.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { describeFailure } from './checked-consumers.js'
import type { VerifyContext } from './options.js'

const RISK =
  'This runs the events that it took again, even after a refund. Drop those first: see docs/verify.md#resend-or-drop'

/** A disabled mapping counts too, because it may have taken events before. Never throws. */
export async function warnOfDeadLetterReaders(
  { clients, options }: VerifyContext,
  { name, deadLetterQueueUrl }: Consumer,
): Promise<string[]> {
  const reads = `reads the dead-letter queue of ${name}`
  try {
    const EventSourceArn = (await queueAttributes(clients, Promise.resolve(deadLetterQueueUrl)))?.['QueueArn']
    const mappings = EventSourceArn === undefined ? [] : await listMappings(clients, { EventSourceArn })
    return mappings.map(
      ({ FunctionArn }) => `WARNING: ${FunctionArn?.split(':function:')[1]} ${reads}. ${RISK}`,
    )
  } catch (error) {
    return [`WARNING: cannot tell whether a function ${reads}: ${describeFailure(error, options)}`]
  }
}
