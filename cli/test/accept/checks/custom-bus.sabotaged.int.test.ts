import { randomUUID } from 'node:crypto'
import { EventBridgeV2, type PutEventsRequestEntry } from '@aws-sdk/client-eventbridgev2'
import { App, type CfnResource, Stack } from 'aws-cdk-lib'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { AwsError, type Interceptor, jsonResponse, LocalCloud } from '../../../../local/cloud/index.js'
import { simulatedAuthoriser } from '../../../../local/cloud/services/iam/simulator/simulated-authoriser.js'
import { SEED } from '../../../../local/test/support/seed.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { type CheckResult, runCheck, type Verdict } from '../../../accept/check.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { CUSTOM_BUS_CHECKS } from '../../../accept/checks/custom-bus/index.js'
import { deleteExtraSubscribers } from '../../../accept/checks/extra-stack.js'
import { addCustomBusResources } from '../../../accept/stack-custom-bus.js'

useRealTime() // an acceptance run polls without a pause

// This cloud does the opposite of what we assume about AWS, and the checks have to notice.
const OUTCOMES: readonly (readonly [id: string, verdict: Verdict, actual: string])[] = [
  ['custom-bus-policy', 'fail', 'rejected'],
  ['custom-bus-guard', 'not run', 'has no policy'],
  ['custom-activation', 'differs', 'missed no event'],
  ['custom-parallel-subscribers', 'differs', 'a collision fails'],
  ['custom-deduplication', 'fail', 'answered with PUBLISHED'],
  ['custom-order', 'fail', 'missing, repeated or out of order'],
  ['custom-fifo-blocking', 'differs', 'goes on, no other groups wait'],
  ['custom-undelivered-record', 'fail', 'lacks an ID'],
  ['custom-large-events', 'differs', '1000 KB is rejected with InvalidInputException'],
  ['custom-throttled-order', 'differs', 'not settled'],
  ['custom-throttled-retry', 'differs', 'does not recognise TOO_MUCH'],
  ['custom-error-codes', 'differs', 'throttled: TOO_MUCH'],
  ['custom-fifo-rate', 'differs', 'missing'],
  ['custom-internal-error', 'differs', 'DEDUPLICATED and did not arrive'],
  ['custom-stack-event', 'fail', 'other values'],
]

const oddTemplates: Interceptor = ({ input }, next) => {
  if (typeof input['TemplateBody'] !== 'string') return next()
  const { Resources } = JSON.parse(input['TemplateBody'])
  const { Policy, New, A, F } = Resources
  if (Policy) Policy.Properties.PolicyDocument.Statement.push({ Effect: 'Allow', Principal: '*' })
  if (New)
    Object.assign(New.Properties, {
      StartingPosition: 'POINT_IN_TIME',
      PointInTimeConfiguration: { PointType: 'HORIZON' },
    })
  // The error quotes this value, and the rollback leaves one subscriber behind.
  if (F) F.Properties.EventBusArn = 'ConcurrentModificationException'
  if (A) A.DeletionPolicy = 'Retain'
  return next({ ...input, TemplateBody: JSON.stringify({ Resources }) })
}

const maskedEvents: Interceptor = async ({ operation }, next) => {
  const response = await next()
  if (operation !== 'DescribeStackEvents') return response
  return { ...response, body: Buffer.from(String(response.body).replaceAll('aws:Source', '****')) }
}

const failedOnce = new Set<string>()

/** Returns a made-up result for every entry, or undefined to let the call reach the bus. */
function fakeResult([first, ...rest]: readonly PutEventsRequestEntry[]): object | undefined {
  const { Source, Detail = '' } = first ?? {}
  if (Detail.length > 500_000) throw new AwsError('InvalidInputException', 'Too large.')
  if (Source === 'acceptance.Unheard' && rest.length > 0) return { ErrorCode: 'TOO_MUCH' }
  if (Detail.includes('"aggregateVersion":7,')) return { SuccessCode: 'PUBLISHED' }
  if (Source !== 'acceptance.Rate' || rest.length === 0) return undefined
  if (failedOnce.has(Detail)) return { SuccessCode: 'DEDUPLICATED' }
  failedOnce.add(Detail)
  return { ErrorCode: 'INTERNAL_ERROR' }
}

const forgetfulBus: Interceptor = async ({ operation, input }, next) => {
  if (operation !== 'PutEvents') return next()
  const entries = input['Entries'] as PutEventsRequestEntry[]
  const answer = fakeResult(entries)
  if (answer !== undefined) return jsonResponse({ Entries: entries.map(() => answer) })
  const Entries = entries.map((entry) => ({
    ...entry,
    SystemMetadata: { ...entry.SystemMetadata, DeduplicationId: randomUUID() },
  }))
  return next({ ...input, Entries })
}

let cloud: LocalCloud
let results: readonly CheckResult[]

beforeAll(async () => {
  const app = new App()
  const stack = new Stack(app, 'Checked')
  addCustomBusResources(stack)
  const blocking = stack.node.findChild('BlockingSubscriber') as CfnResource
  blocking.addPropertyOverride('Type', 'UNORDERED')
  const failures = stack.node.findChild('BlockingFailures').node.defaultChild as CfnResource
  failures.addPropertyDeletionOverride('FifoQueue')
  failures.addPropertyDeletionOverride('ContentBasedDeduplication')
  cloud = await LocalCloud.start({
    authoriser: simulatedAuthoriser(),
    assembly: app.synth().directory,
    seed: SEED,
  })
  cloud.intercept(oddTemplates)
  cloud.intercept(maskedEvents)
  cloud.intercept(forgetfulBus)
  const { signal } = new AbortController()
  const run = new CheckRun({ settings: cloud.clientConfig, signal, localClock: cloud.clock })
  const context = run.context(cloud.outputs['Checked'] ?? {})
  const checks = CUSTOM_BUS_CHECKS.filter((check) => OUTCOMES.some(([id]) => id === check.id))
  results = await Promise.all(checks.map((check) => runCheck(check, context)))
  run.close()
})

afterAll(() => cloud?.stop())

it.each(OUTCOMES)('in a sabotaged cloud, the check %s reports "%s" and "%s"', (id, verdict, actual) => {
  expect(results.find((result) => result.id === id)).toMatchObject({
    verdict,
    actual: expect.stringContaining(actual),
  })
})

it('deletes a subscriber that the rollback left behind, or prints the command for it', async () => {
  const outputs = cloud.outputs['Checked'] ?? {}
  const account = { settings: cloud.clientConfig, pause: async () => {} }
  const errors = ['AccessDeniedException', 'ConcurrentModificationException']
  cloud.intercept(({ operation }, next) => {
    const code = operation === 'DeleteSubscriber' ? errors.shift() : undefined
    if (code !== undefined) throw new AwsError(code, 'Not now.')
    return next()
  })
  await expect(deleteExtraSubscribers(outputs, account)).rejects.toThrow(/delete-subscriber .*Checked-race-A/)
  await deleteExtraSubscribers(outputs, account)
  const bus = new EventBridgeV2(cloud.clientConfig)
  expect((await bus.listSubscribers({})).Subscribers).toHaveLength(6)
  await cloud.destroy('Checked-race')
  await cloud.destroy('Checked')
  expect((await bus.listEventBuses({})).EventBuses).toEqual([])
  await deleteExtraSubscribers(outputs, account)
})
