import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { countPlainSubscribers } from '../../../commands/verify/uncovered-consumers.js'

const arn = (service: string, name: string) => `arn:aws:${service}:eu-west-1:111122223333:${name}`
const eventBusArn = arn('events', `event-busv2/shop/${'a'.repeat(25)}`)

it.each([
  ['a function', 1, arn('lambda', 'function:audit'), {}],
  ["the user's own queue", 1, arn('sqs', 'audit'), { systemFilter: '{"aws:Source":["shop"]}' }],
  ['a queue for another source', 0, arn('sqs', 'bank'), { systemFilter: '{"aws:Source":["bank"]}' }],
  ['a checked consumer', 0, arn('sqs', 'mail'), {}],
  ['another consumer', 0, arn('sqs', 'view'), { description: 'Events for the consumer View' }],
])('the subscriber of %s counts as %i plain subscribers', async (_, count, targetArn, details) => {
  const deployment = {
    outbox: { eventBusArn, environment: { [ENVIRONMENT.source]: 'shop' } },
    accountSubscribers: async () => [{ eventBusArn, targetArn }],
    subscriberDetails: async () => details,
  }
  expect(await countPlainSubscribers(deployment as never, [{ queueArn: arn('sqs', 'mail') } as never])).toBe(
    count,
  )
})
