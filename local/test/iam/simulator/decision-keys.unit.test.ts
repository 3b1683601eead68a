import { expect, it } from 'vitest'
import type { JsonRecord } from '../../../cloud/core/json.js'
import { DecisionKeys } from '../../../cloud/iam/simulator/decision-keys.js'
import type { AuthorisationRequest } from '../../../cloud/index.js'

const REQUEST: AuthorisationRequest = {
  principal: { kind: 'anonymous' },
  action: 'events:PutEvents',
  resource: '*',
  accountId: '111122223333',
  context: {},
  identityStatements: [],
  resourceStatements: [],
}

const at = (hour: number): string => `2026-01-01T0${hour}:00:00.000Z`
const TEXT = { StringEquals: { 'aws:currenttime': at(3) } }

it.each<[string, JsonRecord, number]>([
  ['no condition', { Action: '*' }, 1],
  ['a condition for another action', { Action: 'sqs:*', Condition: TEXT }, 1],
  ['a condition for this action', { Action: ['sqs:*', 'EVENTS:Put*'], Condition: TEXT }, 5],
  ['NotAction', { NotAction: 'sqs:*', Condition: TEXT }, 5],
  ['a policy variable', { Action: '*', Resource: `\${aws:CurrentTime}` }, 5],
  ['a date', { Action: '*', Condition: { DateLessThan: { 'aws:CurrentTime': at(3) } } }, 3],
  ['a date in seconds', { Action: '*', Condition: { DateLessThan: { 'aws:CurrentTime': 1767236400 } } }, 5],
])(
  'with %s, requests at different times share a decision only if the policy cannot tell them apart',
  (_, statement, count) => {
    const keys = new DecisionKeys()
    const request = { ...REQUEST, identityStatements: [statement] }
    const all = [1, 2, 3, 4, 5].map((hour) =>
      keys.of({ ...request, context: { 'aws:CurrentTime': at(hour) } }),
    )
    expect(new Set(all).size).toBe(count)
  },
)

it.each<Partial<AuthorisationRequest>>([
  { action: 'events:PutRule' },
  { context: { 'events:source': 'shop' } },
  { boundaryStatements: [] },
])('a request with %j needs a separate decision', (change) => {
  const keys = new DecisionKeys()
  expect(keys.of({ ...REQUEST, ...change })).not.toBe(keys.of(REQUEST))
})
