import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { FakeClock } from '../../../../test/support/fake-clock.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { waitForWorkers } from '../../../commands/recover/paused-delivery.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { createDeployment } from '../../../commands/shared/deployment/deployment.js'

/** The relay can run for five minutes. */
function setUp({ schedule = 'DISABLED', mappings = ['Disabled'], secondsAgo = 600 } = {}) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const clock = new FakeClock()
  const LastModified = new Date(clock.now() - secondsAgo * 1_000)
  const resource = { ResourceType: 'AWS::Scheduler::Schedule', PhysicalResourceId: 'sweep' }
  mockClient(clients.cloudFormation).callsFake(() => ({ StackResourceSummaries: [resource] }))
  const Target = { Arn: 'arn:aws:lambda:us-east-1:1:function:sweeper' }
  mockClient(clients.scheduler).callsFake(() => ({
    Schedules: [{ Name: 'sweep', Target, State: schedule, LastModificationDate: new Date(0) }],
  }))
  mockClient(clients.lambda).callsFake(({ FunctionName }) => ({
    Timeout: FunctionName === 'relay' ? 300 : 55,
    EventSourceMappings: mappings.map((State) => ({ State, LastModified })),
  }))
  const outbox = {
    stack: 'Shop',
    relayFunctionName: 'relay',
    sweeperFunctionName: 'sweeper',
  } as OutboxResources
  return {
    clock,
    LastModified,
    wait: () => waitForWorkers(createDeployment(clients, outbox), clock, UNATTENDED),
  }
}

it.each([{ schedule: 'ENABLED' }, { mappings: ['Disabling'] }, { mappings: ['Disabled', 'Enabled'] }])(
  '%j does not count as a pause',
  async (state) => expect(await setUp(state).wait()).toBeUndefined(),
)

it.each([
  [600, 0],
  [100, 200],
  [-3_600, 300],
])('%i s after the pause, it waits %i s for the last invocation', async (secondsAgo, seconds) => {
  const { clock, wait } = setUp({ secondsAgo })
  const start = clock.now()
  expect(await wait()).toBeDefined()
  expect(clock.now() - start).toBe(seconds * 1_000)
})

it('notices that delivery ran in between, although it is paused again', async () => {
  const { clock, LastModified, wait } = setUp()
  const assertPaused = await wait()
  await assertPaused?.()
  const pausedAt = LastModified.toISOString()
  LastModified.setTime(clock.now())
  await expect(assertPaused?.()).rejects.toThrow(`\`outbox verify --resend --since ${pausedAt}\``)
})
