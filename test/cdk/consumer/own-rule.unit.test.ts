import { Rule, RuleTargetInput } from 'aws-cdk-lib/aws-events'
import { expect, it } from 'vitest'
import { messageOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { setUpExistingApp } from './set-up-existing-app.js'

it.each<[string, Parameters<typeof setUpExistingApp>[0], string]>([
  ['`queue` without `rule`', { consumer: { rule: undefined } }, '`rule` with `queue`'],
  ['`rule` without `queue`', { consumer: { queue: undefined } }, '`queue` with `rule`'],
  ['`filter` with `rule`', { consumer: { filter: { data: { a: [1] } } } }, 'no `filter` with `rule`'],
])('synth rejects %s', (_, changes, text) => {
  expect(messageOf(() => setUpExistingApp(changes).template())).toContain(text)
})

it.each<[string, Parameters<typeof setUpExistingApp>[0], string]>([
  [
    'an imported rule',
    (stack) => ({
      consumer: { rule: Rule.fromEventRuleArn(stack, 'R', 'arn:aws:events:eu-west-1:111122223333:rule/r') },
    }),
    'is imported',
  ],
  ['a rule that does not target the queue', { rule: { targets: [] } }, 'as a target'],
  ['a rule on another bus', { rule: { eventBus: undefined } }, "does not name the outbox's bus"],
  ['a rule for another source', { consumer: { source: 'shop' } }, 'does not match the source `shop`'],
  [
    'a rule that misses an event type',
    { consumer: { events: ['OrderPaid', 'OrderPlaced'] } },
    'does not match the type `OrderPlaced`',
  ],
  [
    'a target that changes the message',
    { target: { message: RuleTargetInput.fromEventPath('$.detail.order') } },
    'changes the message',
  ],
  [
    'a target without a dead-letter queue',
    { target: { deadLetterQueue: undefined } },
    'has no dead-letter queue',
  ],
])('synth warns about %s', (_, changes, text) => {
  expect(warningsOf(setUpExistingApp(changes).stack)).toEqual([expect.stringContaining(text)])
})
