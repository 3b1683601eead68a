// The other half of each choice: a v2 bus, no archive, and a table without a sort key.

import {
  DeleteSubscriberCommand,
  EventBridgeV2Client,
  ListSubscribersCommand,
  UpdateSubscriberCommand,
} from '@aws-sdk/client-eventbridgev2'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { countsIn, missingIn, order, setUp } from './set-up.js'

const { cloud, cli, must, verify, publish, purge, repair, effects } = await setUp(
  { customEventBus: true, keys: { partitionKey: 'pk' } },
  [{ name: 'Shipping', types: ['Placed'], fifo: true }],
)
const bus = new EventBridgeV2Client(cloud.clientConfig)
afterAll(() => bus.destroy())
const SubscriberArn = (await bus.send(new ListSubscribersCommand({}))).Subscribers?.[0]?.SubscriberArn

it('says what the scan costs, repairs a purge in order, and does not revive a dropped event', async () => {
  await publish(order('Placed', 'bad', 1, { isBad: true }))
  await must('drop', '--consumer', 'Shipping', '--all')
  await must('pause', '--consumer', 'Shipping')
  await publish(order('Placed', 'a', 1), order('Placed', 'a', 2))
  await purge('Shop/Outbox/Shipping')
  await must('resume', '--consumer', 'Shipping')
  const result = await verify()
  expect(result).toMatchObject({ code: 1, error: expect.stringContaining('USD') })
  expect(countsIn(result)).toEqual({ Shipping: { dropped: 1, missing: 2 } })
  await repair()
  expect(await effects('Shipping', 'a')).toEqual([1, 2])
})

it("does not take a stopped subscriber's backlog for a loss", async () => {
  await bus.send(new UpdateSubscriberCommand({ SubscriberArn, State: 'STOPPED' }))
  await publish(order('Placed', 'b', 1))
  const result = await verify()
  await bus.send(new UpdateSubscriberCommand({ SubscriberArn, State: 'RUNNING' }))
  await cloud.clock.advance('30s')
  expect(countsIn(result)).toEqual({ Shipping: { unknown: 1 } })
  expect(await verify()).toMatchObject({ code: 0, complete: true })
})

it('does not take what a subscriber still retries for a loss', async () => {
  const resource = cloud.physicalId('Shop/Outbox/Shipping/Queue')
  const ends = ['SendMessage', 'SendMessageBatch'].map((operation) =>
    cloud.faults.inject({ service: 'sqs', operation, resource, kind: 'unavailable' }),
  )
  await publish(order('Placed', 'c', 1))
  await cloud.clock.advance('2m')
  const result = await verify()
  for (const end of ends) end()
  await cloud.clock.advance('10m')
  expect(countsIn(result)).toEqual({ Shipping: { unknown: 1 } })
})

it('still knows a consumer whose subscriber was deleted', async () => {
  await bus.send(new DeleteSubscriberCommand({ SubscriberArn }))
  await publish(order('Placed', 'd', 1))
  expect(missingIn(await verify())).toEqual({ Shipping: ['d1'] })
})

it.each([
  ['dynamodb', 'BatchGetItem', 'Shop/Work'],
  ['sqs', 'ReceiveMessage', 'Shop/Outbox/Shipping/DeadLetterQueue'],
] as const)('fails, and calls nothing missing, if %s denies %s', async (service, operation, path) => {
  await publish(order('Placed', operation, 1))
  const resource = cloud.physicalId(path)
  for (const one of service === 'sqs' ? [operation] : [operation, 'GetItem'])
    onTestFinished(
      cloud.faults.inject({
        service,
        operation: one,
        resource,
        kind: 'error',
        code: 'AccessDeniedException',
      }),
    )
  expect(await verify(['--resend', '--yes'])).toMatchObject({
    code: 1,
    complete: false,
    resent: [],
    errors: [expect.stringContaining('grant')],
  })
})

it('sends nothing if it cannot record who did it', async () => {
  await publish(order('Placed', 'e', 1))
  onTestFinished(
    cloud.faults.inject({
      service: 'dynamodb',
      operation: 'PutItem',
      kind: 'error',
      code: 'AccessDeniedException',
    }),
  )
  expect(await verify(['--resend', '--yes'])).toMatchObject({
    code: 1,
    resent: [{ id: null, state: 'failed', sent: 0 }],
  })
})

it.each([
  [['--yes'], 2],
  [['--consumer', ''], 2],
  [['--until', '2020-01-01'], 2],
  [['--consumer', 'Shiping'], 1],
])('refuses %j', async (words, code) => {
  expect(await cli(['verify', ...words])).toMatchObject({ code, out: '' })
})
