import type { Rule } from '@aws-sdk/client-eventbridge'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { awsClients } from '../../../lib/cli/aws/clients.js'
import { doctorContextOf } from '../../../lib/cli/doctor/context.js'
import { CHECKS, examine } from '../../../lib/cli/doctor/doctor.js'
import { ENVIRONMENT, MIGRATION_BUS_VARIABLE } from '../../../lib/environment.js'
import { awsError, BUS } from '../../destination/event-bridge.js'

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

/** @param response what the custom bus responds to every call */
async function check(name: string, response: object, rule?: Rule): Promise<string> {
  const clients = awsClients({ region: 'eu-west-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const api = await clients.customBus()
  mockClient(api.client).callsFake(async () =>
    response instanceof Error ? Promise.reject(response) : response,
  )
  mockClient(clients.cloudFormation).callsFake(() => ({ StackResourceSummaries }))
  mockClient(clients.events).callsFake(() => ({ Rules: [rule], Targets: [{ Arn: 'audit' }] }))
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
])('%s reports %s', async (name, expected, response) => {
  expect(await check(name, response)).toMatch(expected)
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
])('judges a classic rule that %s', async (_, rule, TargetArn, expected) => {
  expect(await check('migration', { Subscribers: [{ ...OURS, TargetArn }] }, rule)).toMatch(expected)
})
