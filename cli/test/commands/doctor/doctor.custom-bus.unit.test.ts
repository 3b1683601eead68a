import type { Rule } from '@aws-sdk/client-eventbridge'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ENVIRONMENT, MIGRATION_BUS_VARIABLE } from '../../../../lib/environment.js'
import { awsError, BUS } from '../../../../test/support/delivery/event-bridge.js'
import { doctorContextOf } from '../../../commands/doctor/context.js'
import { CHECKS, examine } from '../../../commands/doctor/doctor.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

const CUSTOM = `arn:aws:events:eu-west-1:111122223333:event-busv2/shop/${'a'.repeat(25)}`
const LISTENING = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  stack: 'Shop',
  eventBusArn: BUS,
  environment: { [MIGRATION_BUS_VARIABLE]: CUSTOM, [ENVIRONMENT.source]: 'shop' },
}
const StackResourceSummaries = [
  { LogicalResourceId: 'Bus0BADCAFE', ResourceType: 'AWS::EventsV2::EventBus', PhysicalResourceId: CUSTOM },
  { LogicalResourceId: 'BusPolicy0BADCAFE', ResourceType: 'AWS::EventsV2::ResourcePolicy' },
  { ResourceType: 'AWS::EventsV2::Subscriber', PhysicalResourceId: 'ours' },
]
const OURS = { SubscriberArn: 'ours', Name: 'ours', EventBusArn: CUSTOM, State: 'RUNNING' }
const NOT_FOUND = awsError('ResourceNotFoundException', 404)

/** @param response what the v2 bus responds to every call, or a function of the call's input */
async function runCheck(name: string, response: object, rule?: Rule, target = 'audit'): Promise<string> {
  const clients = awsClients({ region: 'eu-west-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const api = await clients.customBus()
  mockClient(api.client).callsFake(async (input) => {
    const answer = typeof response === 'function' ? response(input) : response
    return answer instanceof Error ? Promise.reject(answer) : answer
  })
  mockClient(clients.cloudFormation).callsFake(() => ({ StackResourceSummaries }))
  mockClient(clients.events).callsFake(() => ({ Rules: [rule], Targets: [{ Arn: target }] }))
  mockClient(clients.sqs).rejects(awsError('AccessDenied', 403))
  const context = await doctorContextOf({ ...clients, customBus: async () => api }, LISTENING)
  const findings = await examine(
    CHECKS.filter((each) => each.name === name),
    context,
    {},
  )
  return findings.map(({ result, what }) => `${result} ${what}`).join('\n')
}

it.each<[string, RegExp, object]>([
  ['custom bus', /^problem There is no bus/, NOT_FOUND],
  ['custom bus', /^problem .*CREATE_FAILED: No key/, { State: 'CREATE_FAILED', StateReason: 'No key' }],
  ['custom bus', /^unknown .*CREATING/, { State: 'CREATING' }],
  ['custom bus policy', /^problem .*guards are gone/, NOT_FOUND],
  ['subscribers', /^problem ours was revoked/, { Subscribers: [{ ...OURS, Revoked: true }] }],
  ['subscribers', /^unknown .*paused/, { Subscribers: [OURS, { EventBusArn: CUSTOM, State: 'STOPPED' }] }],
  ['subscribers', /^ok 0 running/, { Subscribers: [{ ...OURS, EventBusArn: 'another bus' }] }],
  [
    'undelivered events',
    /^unknown You lack permission to check ours/,
    { Subscribers: [OURS], OnFailureConfiguration: { Arn: 'queue' } },
  ],
])('the %s check reports %s', async (name, expected, response) => {
  expect(await runCheck(name, response)).toMatch(expected)
})

const SHOP: Rule = { EventPattern: '{"source":["shop"]}' }

it.each<[string, Rule, string, RegExp]>([
  ['would get no events', SHOP, 'other', /^problem .*once you deploy/],
  ['has a subscriber for its target', SHOP, 'audit', /^ok listen/],
  ['gets forwarded events', SHOP, BUS, /^unknown .*forwards/],
  ['may match any source', { EventPattern: '{"source":[{"prefix":""}]}' }, 'other', /^unknown Rule/],
  ['is disabled', { ...SHOP, State: 'DISABLED' }, BUS, /^ok/],
  ['is a schedule', {}, BUS, /^ok/],
  ['is missing for a subscriber', {}, 'other', /^unknown other has a subscriber but no rule/],
])('the migration check handles a classic rule that %s', async (_, rule, TargetArn, expected) => {
  expect(await runCheck('migration', { Subscribers: [{ ...OURS, TargetArn }] }, rule)).toMatch(expected)
})

describe("another account's subscriber, which is only listed by bus", () => {
  const theirs = {
    ...OURS,
    SubscriberArn: 'arn:aws:events:eu-west-1:444455556666:subscriber/theirs/1',
    Name: 'theirs',
  }
  const listing =
    (byBus: object | Error) =>
    ({ EventBusArn }: { EventBusArn?: string }) => {
      if (EventBusArn === undefined) return { Subscribers: [OURS] }
      return byBus instanceof Error ? byBus : { Subscribers: [OURS, byBus] }
    }

  it.each<[string, RegExp, object | Error]>([
    ['subscribers', /^ok 2 running, 1 in other accounts$/, theirs],
    ['subscribers', /^unknown theirs is paused/, { ...theirs, State: 'STOPPED' }],
    ['subscribers', /^ok 1 running$/, { ...theirs, Revoked: true }],
    ['subscribers', /^ok 1 running$/, awsError('AccessDeniedException', 403)],
    ['undelivered events', /^ok none$/, theirs],
  ])('makes the %s check report %s (case %#)', async (name, expected, byBus) => {
    expect(await runCheck(name, listing(byBus))).toMatch(expected)
  })

  it.each([
    ['444455556666', /^unknown Rule .* has the subscriber theirs/],
    ['777788889999', /^problem Rule .* gets no events/],
  ])('is compared with a rule that forwards to the account %s', async (account, expected) => {
    const target = `arn:aws:events:eu-west-1:${account}:event-bus/default`
    expect(await runCheck('migration', listing(theirs), SHOP, target)).toMatch(expected)
  })
})

it.each([
  ['shop', /^ok ours can send events to audit \(lambda\), which is not a consumer/],
  ['bank', /^ok none$/],
])('lists a subscriber that is not a consumer, if its source %s is ours', async (source, line) => {
  const TargetArn = 'arn:aws:lambda:eu-west-1:111111111111:function:audit'
  const Filters = [{ Scope: 'SYSTEM_METADATA', Pattern: JSON.stringify({ 'aws:Source': [source] }) }]
  const response = { Subscribers: [{ ...OURS, TargetArn }], FilterConfiguration: { Filters } }
  expect(await runCheck('other subscribers', response, {})).toMatch(line)
})
