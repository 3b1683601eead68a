import { ListRulesCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge'
import { GetQueueAttributesCommand, GetQueueUrlCommand } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { withOtherRules } from '../../../../commands/shared/deployment/listeners.js'
import { findSubscribedRoutes } from '../../../../commands/shared/deployment/routes.js'
import { setUpDeadLetters } from '../consumers/set-up.js'

const RULE = 'arn:aws:events:us-east-1:111111111111:rule/bus/mail'
const SHOP = { source: ['shop'] }
const FROM_RULE = { Effect: 'Allow', Condition: { ArnEquals: { 'aws:SourceArn': RULE } } }
const FROM_ANY_RULE = { Effect: 'Allow', Principal: { Service: 'events.amazonaws.com' } }

/** The bus has only the consumer's rule. */
async function unsourced(queue: string, Statement: object[] | Error) {
  const { source, outbox, sqs } = setUpDeadLetters([])
  const events = mockClient(source.clients.events)
  const rule = { Name: 'mail', Arn: RULE, Description: 'Events for the consumer Mail' }
  events.on(ListRulesCommand).resolves({ Rules: [{ ...rule, EventPattern: JSON.stringify(SHOP) }] })
  const Arn = `arn:aws:sqs:us-east-1:111111111111:${queue}`
  events.on(ListTargetsByRuleCommand).resolves({ Targets: [{ Id: 'Target0', Arn }] })
  sqs.on(GetQueueUrlCommand).resolves({ QueueUrl: queue })
  sqs.on(GetQueueAttributesCommand).callsFake(() => {
    if (Statement instanceof Error) throw Statement
    return { Attributes: { Policy: JSON.stringify({ Statement }) } }
  })
  const eventBusArn = 'arn:aws:events:us-east-1:111111111111:event-bus/bus'
  const deployment = createDeployment(source.clients, {
    ...outbox,
    eventBusArn,
    environment: { OUTBOX_SOURCE: 'shop' },
  })
  const [route] = (await findSubscribedRoutes(deployment)).routes
  return route && (await withOtherRules(deployment, route)).unsourced
}

it("knows that only a FIFO consumer's rule leaves out the source", async () => {
  expect(await unsourced('mail', [FROM_RULE])).toEqual([])
  expect(await unsourced('mail.fifo', [FROM_RULE, { Effect: 'Deny' }])).toEqual([SHOP])
})

it.each([
  ['allows a sender that it does not name', [FROM_RULE, FROM_ANY_RULE]],
  ['cannot be read', new Error('throttled')],
])("expects any source if the queue's policy %s", async (_, policy) => {
  expect(await unsourced('mail.fifo', policy)).toEqual([SHOP, undefined])
})
