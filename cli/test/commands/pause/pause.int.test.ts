// On a v2 bus, with the grants. The runbook's tests cover the classic bus, the alarms and deployments.

import { Lambda } from '@aws-sdk/client-lambda'
import { Scheduler } from '@aws-sdk/client-scheduler'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { type CfnResource, Stack } from 'aws-cdk-lib'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { addFunction, defineRepeatable, signIn } from '../set-up.js'
import { waitInCloudTime } from '../skip-waits.js'

const { cloud, write, queues } = await setUpCliCloud(
  { customEventBus: true, monitoring: false },
  (stack, outbox) => {
    const other = new Stack(stack.node.root, 'Warehouse')
    const handler = addFunction(other, 'Handler')
    handler.addEventSource(new SqsEventSource(new Queue(other, 'Returns')))
    const shipping = outbox.addConsumer(defineRepeatable('Shipping'), { handler, scope: other })
    // One receive would make a waiting event a dead letter.
    const queue = shipping.queue.node.defaultChild as CfnResource
    queue.addPropertyOverride('RedrivePolicy.maxReceiveCount', 1)
    const mail = outbox.addConsumer(defineRepeatable('Mail'), { handler: addFunction(stack, 'MailHandler') })
    const [pauser, operator] = [addFunction(other, 'Pauser'), addFunction(other, 'Operator')]
    for (const role of [pauser, operator]) {
      outbox.grantOperate(role)
      mail.grantOperate(role)
    }
    shipping.grantOperate(operator)
    outbox.grantPause(pauser)
    shipping.grantPause(pauser)
    const schedule = outbox.node.findChild('SweepSchedule').node.defaultChild as CfnResource
    schedule.overrideLogicalId('Renamed')
    schedule.addPropertyOverride('ScheduleExpressionTimezone', 'Europe/Paris')
    schedule.addPropertyOverride('EndDate', '2099-01-01T00:00:00.000Z')
  },
)
const lambda = new Lambda(cloud.clientConfig)
const scheduler = new Scheduler(cloud.clientConfig)
beforeEach(() => waitInCloudTime(cloud))
afterAll(() => {
  lambda.destroy()
  scheduler.destroy()
})
beforeEach(() => signIn(cloud, 'Warehouse/Pauser'))
afterEach(() => cloud.faults.clear())

const RELAY = { UUID: cloud.physicalId('Shop/Outbox/RelayMapping') }
const SWEEPER = { FunctionName: cloud.physicalId('Shop/Outbox/Sweeper') }
const SCHEDULE = { Name: cloud.physicalId('Shop/Outbox/SweepSchedule') }

async function run(command: string, code = 0): Promise<string> {
  const ran = await runInShop(cloud, command.split(' '))
  expect(ran.code, ran.out + ran.error).toBe(code)
  return command.includes('--json') ? ran.out : ran.out + ran.error
}

const json = async (command: string, code = 0): Promise<unknown> =>
  JSON.parse(await run(`${command} --json`, code))

const states = async () => [
  (await lambda.getEventSourceMapping(RELAY)).State,
  (await scheduler.getSchedule(SCHEDULE)).State,
]

const updates = (): string[] =>
  cloud
    .calls()
    .flatMap(({ operation }) => (/^Update(Schedule|EventSourceMapping)$/.test(operation) ? operation : []))

const deny = (service: string, operation: string) =>
  cloud.faults.inject({ service, operation, kind: 'error', code: 'AccessDeniedException', status: 403 })

it('stops the sweeper first and starts it last, and keeps its schedule and its concurrency', async () => {
  const settings = async () => {
    const { $metadata: _, LastModificationDate: __, ...schedule } = await scheduler.getSchedule(SCHEDULE)
    return { ...schedule, limit: (await lambda.getFunctionConcurrency(SWEEPER)).ReservedConcurrentExecutions }
  }
  await lambda.putFunctionConcurrency({ ...SWEEPER, ReservedConcurrentExecutions: 3 })
  const before = await settings()
  expect(await run('pause --dry-run')).toContain(
    "would disable the sweeper's schedule, then the relay's mapping",
  )
  expect(await run('pause', 1)).toContain('Use --yes')
  expect(updates()).toEqual([])

  expect(await json('pause --yes')).toMatchObject({ complete: true, expiresAt: null, giveUpSeconds: 86_400 })
  expect(await states()).toEqual(['Disabled', 'DISABLED'])
  expect(await run('pause --yes')).toContain('is already paused')
  await write('waits')
  await cloud.clock.advance('6m')
  expect(await json('status')).toMatchObject({ pending: 1, retrying: 0, sweepSchedule: 'DISABLED' })

  expect(await run('resume --yes')).not.toContain('outbox verify')
  expect(await states()).toEqual(['Enabled', 'ENABLED'])
  expect(await run('resume --yes')).toMatch(
    /is already running.*`outbox verify --since <time of the pause> --stack Shop /s,
  )
  expect(updates().join(' ')).toBe(
    'UpdateSchedule UpdateEventSourceMapping UpdateEventSourceMapping UpdateSchedule',
  )
  expect(await settings()).toEqual(before)
  await cloud.clock.advance('1m')
  expect(await json('status')).toMatchObject({ pending: 0 })
})

it('reports a run that fails halfway, and continues it', async () => {
  const allow = deny('lambda', 'UpdateEventSourceMapping')
  expect(await json('pause --yes', 1)).toMatchObject({
    complete: false,
    parts: [
      { name: 'sweeper', state: 'paused', isChanged: true },
      { name: 'relay', state: 'running', isChanged: false },
    ],
  })
  expect(await run('doctor', 1)).toContain('Delivery has been half paused')
  allow()
  await run('pause --yes')
  expect(await states()).toEqual(['Disabled', 'DISABLED'])

  await lambda.putFunctionConcurrency({ ...SWEEPER, ReservedConcurrentExecutions: 0 })
  expect(await run('resume --yes', 1)).toContain(
    'the sweeper cannot run, because its reserved concurrency is 0',
  )
  expect(await states()).toEqual(['Enabled', 'DISABLED'])
  await lambda.deleteFunctionConcurrency(SWEEPER)
  await run('resume --yes')
  expect(await states()).toEqual(['Enabled', 'ENABLED'])
})

it("pauses a consumer in another stack, but not its function's other queue or another consumer", async () => {
  const returns = cloud.physicalId('Warehouse/Returns')
  const handled = () =>
    cloud
      .calls({ service: 'sqs' })
      .filter(({ operation, input }) => /^DeleteMessage/.test(operation) && input['QueueUrl'] === returns)
  await run('pause --consumer Shipping --yes')
  await write('for Shipping')
  await queues.send(new SendMessageCommand({ QueueUrl: returns, MessageBody: 'a return' }))
  await cloud.clock.advance('2m')
  expect(handled()).toHaveLength(1)
  expect(await run('status')).toMatch(/\nconsumer Mail +0 waiting.*\nconsumer Shipping +1 waiting, 0 dead/)
  expect(await run('doctor', 1)).toContain('`outbox resume --consumer Shipping --stack Shop ')
  expect(await run('resume --yes')).toContain('`outbox resume --consumer Shipping --stack Shop ')
  expect(await json('resume --consumer Shipping --dry-run')).toMatchObject({ stillPaused: [] })

  const allow = deny('cloudwatch', 'GetMetricData')
  expect(await run('pause --consumer Shipping --yes')).toMatch(/Its queue has 1 message\. .+ or sooner /)
  allow()

  const handler = { FunctionName: cloud.physicalId('Warehouse/Handler') }
  await lambda.putFunctionConcurrency({ ...handler, ReservedConcurrentExecutions: 0 })
  expect(await json('resume --consumer Shipping --yes', 1)).toMatchObject({ parts: [{ state: 'paused' }] })
  await lambda.deleteFunctionConcurrency(handler)
  const queue = cloud.physicalId('Warehouse/Shipping/Queue')
  await run(`resume --consumer Shipping --consumer-stack Warehouse --to-queue ${queue} --yes`)
  await cloud.clock.advance('1m')
  expect(await run('status')).toMatch(/\nconsumer Shipping +0 waiting, 0 dead/)
})

it('needs the grant of exactly what it pauses', async () => {
  expect(await run('pause --consumer Mail --yes', 1)).toContain('`consumer.grantPause(role)`')
  await signIn(cloud, 'Warehouse/Operator')
  expect(await run('pause --consumer Shipping --yes', 1)).toContain('`consumer.grantPause(role)`')
  expect(await run('pause --yes', 1)).toContain('`outbox.grantPause(role)`')
  expect(await run('status')).not.toContain('paused')
})

it('`status` and `doctor` show the rest, and fail, for a role that may not list schedules', async () => {
  const allow = deny('scheduler', 'ListSchedules')
  expect(await run('doctor', 1)).toMatch(/\nunknown +pause +You lack permission/)
  expect(await json('status', 1)).toMatchObject({ relayMapping: 'Enabled', sweepSchedule: null })
  allow()
  await run('pause --yes')
  deny('scheduler', 'ListSchedules')
  expect(await run('status', 1)).toMatch(/\npaused +the relay, and perhaps the sweeper\n/)
  expect(await run('doctor', 1)).toMatch(/\nunknown +pause +You lack permission/)
})
