// The scheduled check on the classic bus, with an archive and a customer key, in two stacks. Each test continues where the one before ended.

import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import {
  DeleteRuleCommand,
  DescribeRuleCommand,
  DisableRuleCommand,
  EnableRuleCommand,
  PutRuleCommand,
  PutTargetsCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { GetFunctionConfigurationCommand, UpdateFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { AwsError } from 'serverless-outbox/local'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'
import { awsClients } from '../../commands/shared/aws/clients.js'
import { findOutbox } from '../../commands/shared/aws/find-outbox.js'
import { type Deployed, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const CONSUMERS: readonly Deployed[] = [
  { name: 'Shipping', types: ['Placed'] },
  { name: 'Mail', types: ['Sent'], effects: 'outside', isInTeam: true },
]
const { cloud, events, assembly, publish, verify, repair } = await setUp(
  { archive: true, isEncrypted: true, monitoring: {}, verify: true, hasPipeline: true },
  CONSUMERS,
)
const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
afterAll(clients.close)

async function readAlarm(): Promise<string | undefined> {
  await cloud.clock.advance('6m')
  const AlarmNames = [cloud.physicalId('Shop/Outbox/Monitoring/EventsMissing')]
  const { MetricAlarms } = await clients.cloudWatch.send(new DescribeAlarmsCommand({ AlarmNames }))
  return MetricAlarms?.[0]?.StateValue
}

function findRule(path: string) {
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  return { EventBusName, Name }
}

it('can be removed in one deployment, and the other roles keep their rights', async () => {
  await cloud.deploy(assembly(CONSUMERS, { verify: false }))
  expect(() => cloud.physicalId(VERIFIER)).toThrow()
  for (const role of ['Shop/OnCall', 'Shop/Pipeline'])
    expect(await verify([], { role })).toMatchObject({ code: 0, errors: [] })
})

it('can be added to deployed stacks, and first runs at the full hour', async () => {
  await cloud.clock.advance(HOUR - ((cloud.clock.now() + 20 * MINUTE) % HOUR))
  await cloud.deploy(assembly(CONSUMERS))
  await publish(order('Placed', 'a', 1), order('Sent', 'a', 2), order('Placed', 'dead', 1, { isBad: true }))
  await cloud.clock.advance('5m')
  expect(cloud.invocations(VERIFIER)).toEqual([])

  await cloud.clock.advance('16m')
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('Every published event is accounted for.')
  expect(cloud.logLines('Shop/Outbox/Sweeper').join('\n')).toContain('"VerifyExpectedHourly":1')
  expect(await readAlarm()).toBe('OK')
})

it("is not taken for one of the outbox's other functions", async () => {
  const { redriveFunctionName } = await findOutbox(clients, { stack: 'Shop' })
  expect(redriveFunctionName).toBe(cloud.physicalId('Shop/Outbox/Redrive'))
})

it('raises its alarm for one lost event, until a completed run finds none', async () => {
  await events.send(new DisableRuleCommand(findRule('Team/Mail')))
  await publish(order('Sent', 'lost', 1, { total: 987_654_321 }))
  await events.send(new EnableRuleCommand(findRule('Team/Mail')))
  // The dead letter's event is still open.
  expect(await runVerifier(cloud)).toEqual({ events: 2, missing: 1, completed: true, unchecked: [] })
  expect(await readAlarm()).toBe('ALARM')
  const log = cloud.logLines(VERIFIER).join('\n')
  expect(log).toMatch(/`outbox verify --since \S+ --until \S+ --stack Shop --outbox \S+ --region \S+`/)
  expect(log).toContain('Order/lost')
  expect(log).not.toContain('987654321')

  const caller = cloud.logicalId(VERIFIER)
  cloud.faults.inject({ service: 'sqs', caller, kind: 'error', code: 'AccessDenied' })
  expect(await runVerifier(cloud)).toMatchObject({
    missing: 1,
    completed: false,
    unchecked: ['Mail', 'Shipping'],
  })
  cloud.faults.inject({ service: 'dynamodb', caller, kind: 'error', code: 'AccessDenied' })
  expect(await runVerifier(cloud)).toMatchObject({ kind: 'function-error' })
  cloud.faults.clear()
  expect(await readAlarm()).toBe('ALARM')

  const pipeline = { role: 'Shop/Pipeline' }
  expect(await verify([], pipeline)).toMatchObject({ code: 1, missing: 1, errors: [] })
  expect(await verify(['--resend', '--yes'], pipeline)).toMatchObject({ code: 1, resent: [{ sent: 0 }] })

  await repair()
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
  expect(await readAlarm()).toBe('OK')
})

it("does not complete while a consumer's live pattern is not in its stack's events", async () => {
  const rule = await events.send(new DescribeRuleCommand(findRule('Team/Mail')))
  await events.send(new PutRuleCommand({ ...rule, Name: rule.Name, EventPattern: '{"source":["shop"]}' }))
  const summary = await runVerifier(cloud)
  await events.send(new PutRuleCommand({ ...rule, Name: rule.Name }))
  expect(summary).toMatchObject({ completed: false, unchecked: ['Mail'] })
})

it("does not complete while it finds only some of the app's stacks", async () => {
  const FunctionName = cloud.physicalId('Shop/Outbox/Sweeper')
  const { Environment } = await clients.lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
  const nameStacks = (OUTBOX_CONSUMER_STACKS: string) => {
    const Variables = { ...Environment?.Variables, OUTBOX_CONSUMER_STACKS }
    return clients.lambda.send(
      new UpdateFunctionConfigurationCommand({ FunctionName, Environment: { Variables } }),
    )
  }
  await nameStacks('Team,+1')
  const summary = await runVerifier(cloud)
  await nameStacks('Team')
  expect(summary).toMatchObject({ completed: false, unchecked: ['1 stack not found'] })
})

const WITH_EXTRA: readonly Deployed[] = [...CONSUMERS, { name: 'Extra', types: ['Sent'], isNested: true }]

/** Leaves each stack at another version of the app, as `cdk deploy --exclusively` can. */
async function deploySeparately(shop: readonly Deployed[], team: readonly Deployed[]): Promise<void> {
  const [from, to] = [assembly(shop), assembly(team)]
  await copyFile(join(from, 'Shop.template.json'), join(to, 'Shop.template.json'))
  await cloud.deploy(to)
}

it("completes beside another app's consumer, while one of its own is not deployed", async () => {
  await deploySeparately(WITH_EXTRA, CONSUMERS)
  const rule = await events.send(new DescribeRuleCommand(findRule('Team/Mail')))
  const [Name, Description] = ['Billing', rule.Description?.replace('Mail', 'Billing')]
  const Targets = [{ Id: 'Target0', Arn: `arn:aws:sqs:${cloud.region}:${cloud.accountId}:billing` }]
  await events.send(new PutRuleCommand({ ...rule, Name, Description }))
  await events.send(new PutTargetsCommand({ EventBusName: rule.EventBusName, Rule: Name, Targets }))
  expect(await runVerifier(cloud)).toMatchObject({ completed: true, unchecked: [] })
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('Billing was not checked')
})

it("does not complete while it cannot read a consumer that was added without the outbox's stack", async () => {
  await deploySeparately(CONSUMERS, WITH_EXTRA)
  onTestFinished(
    cloud.intercept(async ({ operation, input }, next) => {
      if (operation === 'DescribeStackEvents' && JSON.stringify(input).includes('ExtraStack'))
        throw new AwsError('AccessDenied', 'Denied by the test.', 403)
      return next()
    }),
  )
  expect(await runVerifier(cloud)).toMatchObject({ completed: false, unchecked: ['Extra'] })
})

it('finds the loss of a consumer whose rule was deleted', async () => {
  const { EventBusName, Name } = findRule('Team/Mail')
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
  await events.send(new DeleteRuleCommand({ EventBusName, Name }))
  await publish(order('Sent', 'b', 1))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
})
