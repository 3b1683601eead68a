// The nightly check on the classic bus, with an archive and a customer key, in two stacks. Each test continues where the one before ended.

import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import {
  DeleteRuleCommand,
  DisableRuleCommand,
  EnableRuleCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { afterAll, expect, it } from 'vitest'
import { awsClients } from '../../commands/shared/aws/clients.js'
import { findOutbox } from '../../commands/shared/aws/find-outbox.js'
import { type Deployed, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const CONSUMERS: readonly Deployed[] = [
  { name: 'Shipping', types: ['Placed'] },
  { name: 'Mail', types: ['Sent'], effects: 'outside', isInTeam: true },
]
const { cloud, events, assembly, publish, verify, repair } = await setUp(
  { archive: true, isEncrypted: true, monitoring: {}, verify: true },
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

it('can be added to deployed stacks, and first runs at its time of day', async () => {
  const timeOfDay = new Date(cloud.clock.now() + 20 * 60_000).toISOString().slice(11, 16)
  await cloud.deploy(assembly(CONSUMERS, { verify: { timeOfDay } }))
  await publish(order('Placed', 'a', 1), order('Sent', 'a', 2), order('Placed', 'dead', 1, { isBad: true }))
  await cloud.clock.advance('5m')
  expect(cloud.invocations(VERIFIER)).toEqual([])

  await cloud.clock.advance('16m')
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('Every published event is accounted for.')
  expect(cloud.logLines('Shop/Outbox/Sweeper').join('\n')).toContain('"VerifyExpected":1')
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
  expect(await runVerifier(cloud)).toEqual({ events: 4, missing: 1, completed: true, unchecked: [] })
  expect(await readAlarm()).toBe('ALARM')
  const log = cloud.logLines(VERIFIER).join('\n')
  expect(log).toMatch(/`outbox verify --since \S+ --until \S+ --stack Shop --outbox \S+ --region \S+`/)
  expect(log).toContain('Order/lost')
  expect(log).not.toContain('987654321')

  const caller = cloud.logicalId(VERIFIER)
  cloud.faults.inject({ service: 'sqs', caller, kind: 'error', code: 'AccessDenied' })
  expect(await runVerifier(cloud)).toMatchObject({
    missing: 0,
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

it('finds the loss of a consumer whose rule was deleted', async () => {
  const { EventBusName, Name } = findRule('Team/Mail')
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
  await events.send(new DeleteRuleCommand({ EventBusName, Name }))
  await publish(order('Sent', 'b', 1))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1, completed: true })
})
