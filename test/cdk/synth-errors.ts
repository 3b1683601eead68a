import type { Stack } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { expect } from 'vitest'
import { setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { messageOf, setUpOutboxStack } from '../support/cdk/outbox-stack.js'

/** Returns the errors that the outbox's constructor reports for these props. */
export function outboxErrors(...args: Parameters<typeof setUpOutboxStack>): string[] {
  return errorsOf("TransactionalOutbox at 'Shop/Outbox'", () => setUpOutboxStack(...args))
}

/** Returns the errors that the outbox's monitoring reports for these props of the outbox. */
export function monitoringErrors(...args: Parameters<typeof setUpOutboxStack>): string[] {
  return errorsOf("OutboxMonitoring at 'Shop/Outbox/Monitoring'", () => setUpOutboxStack(...args))
}

/** Returns the errors that the consumer's constructor reports for these props. */
export function consumerErrors(...args: Parameters<typeof setUpConsumerStack>): string[] {
  return errorsOf("OutboxConsumer at 'Shop/Outbox/Shipping'", () => setUpConsumerStack(...args))
}

function errorsOf(construct: string, build: () => unknown): string[] {
  const [heading, ...errors] = messageOf(build).split('\n- ')
  expect(heading).toBe(`${construct} cannot be built:`)
  return errors
}

/** Expects exactly one warning with this text. It must be on the outbox, and name the ID that acknowledges it. */
export function expectOutboxWarning(stack: Stack, id: string, text: RegExp): void {
  const [warning, ...others] = Annotations.fromStack(stack).findWarning(
    '*',
    Match.stringLikeRegexp(text.source),
  )
  expect(warning?.id).toBe('/Shop/Outbox')
  expect(warning?.entry.data).toContain(`[ack: serverless-outbox:${id}]`)
  expect(others).toEqual([])
}
