// Consumers that the usual evidence does not show: they write no record, or have neither a rule nor an alarm.

import {
  DeleteRuleCommand,
  DisableRuleCommand,
  EnableRuleCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { DeleteMessageCommand, ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import { countsIn, type Deployed, missingIn, order, setUp } from './set-up.js'

const PLAIN: Deployed = { name: 'Plain', types: ['Sent'], isPlain: true }
const STOCK: Deployed = { name: 'Stock', types: ['Placed'] }
const MIXED: Deployed = { name: 'Mixed', types: ['Billed'], keeps: 'old' }
const LINE: Deployed = { name: 'Line', types: ['Packed'], fifo: true, keeps: 'old' }
const REMOTE: Deployed = { name: 'Remote', types: ['Paid'], isInTeam: true }

const { cloud, events, assembly, cli, verify, must, publish, repair, effects } = await setUp({}, [
  PLAIN,
  STOCK,
  MIXED,
  LINE,
  REMOTE,
])

function ruleOf(path: string) {
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  return { EventBusName, Name }
}

it('reports an event that never reached a function that has not run yet', async () => {
  await events.send(new DisableRuleCommand(ruleOf('Shop/Outbox/Plain')))
  await publish(order('Sent', 'lost', 1))
  await events.send(new EnableRuleCommand(ruleOf('Shop/Outbox/Plain')))
  expect(missingIn(await verify())).toEqual({ Plain: ['lost1'] })
})

it('fails, and resends nothing, if no message of the range has reached `createConsumer`', async () => {
  await publish(order('Sent', 'plain', 1))
  await cloud.clock.advance('2m')
  const result = await verify(['--resend', '--yes'])
  await cloud.clock.advance('5s')
  expect(result).toMatchObject({ code: 1, complete: false, resent: [] })
  expect(result.consumers.flatMap(({ unknown }) => unknown)).toMatchObject([{ code: 'otherReader' }])
  expect(countsIn(result)['Plain']).toEqual({ unknown: 1 })
  expect(await effects('Plain', 'plain')).toEqual([1])
})

it('keeps failing after a release that bypassed `createConsumer` is rolled back', async () => {
  await publish(order('Placed', 'before', 1))
  await events.send(new DisableRuleCommand(ruleOf('Shop/Outbox/Stock')))
  await publish(order('Placed', 'lost', 1))
  await events.send(new EnableRuleCommand(ruleOf('Shop/Outbox/Stock')))
  for (const isPlain of [true, false]) {
    await cloud.deploy(assembly([PLAIN, { ...STOCK, isPlain }, MIXED, LINE, REMOTE]))
    await cloud.clock.advance('3m')
    await publish(order('Placed', isPlain ? 'taken' : 'after', 1))
    await cloud.clock.advance('3m')
    expect(await verify(['--consumer', 'Stock', '--resend', '--yes'])).toMatchObject({
      code: 1,
      resent: [],
      consumers: [{ unknown: [{ code: 'otherReader', events: 2 }] }],
    })
  }
})

it('fails, and resends nothing, if a function gives only some messages to `createConsumer`', async () => {
  await publish(order('Billed', 'new', 1), order('Billed', 'old', 1), order('Billed', 'new', 2))
  await cloud.clock.advance('2m')
  const result = await verify(['--resend', '--yes'])
  await cloud.clock.advance('5s')
  expect(await effects('Mixed', 'old')).toEqual([1])
  expect(result).toMatchObject({ code: 1, missing: 0, complete: false, resent: [] })
  expect(countsIn(result)['Mixed']).toEqual({ handled: 2, unknown: 1 })
  expect(result.errors).toEqual([expect.stringContaining('outbox replay --to Mixed --since')])
})

it.each([
  ['Mixed', 'Billed'],
  ['Line', 'Packed'],
])('does not let the failures of %s explain a message that its own code took', async (name, type) => {
  const failsUntil = cloud.clock.now() + 60_000
  await publish(order(type, 'retried', 1, { failsUntil }))
  // For two minutes, a FIFO failure also explains the messages that it may have held back.
  if (name === 'Line') await cloud.clock.advance('10m')
  await publish(order(type, 'older', 1))
  await cloud.clock.advance('10m')
  expect(countsIn(await verify())[name]).toEqual({ handled: 1, unknown: 1 })
})

it('prints a replay that sends only what a stray reader has deleted', async () => {
  await publish(order('Paid', 'kept', 1))
  await must('pause', '--consumer', 'Remote')
  await publish(order('Paid', 'stolen', 1))
  const [sqs, QueueUrl] = [new SQSClient(cloud.clientConfig), cloud.physicalId('Team/Remote/Queue')]
  const { Messages } = await sqs.send(new ReceiveMessageCommand({ QueueUrl }))
  await sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle: Messages?.[0]?.ReceiptHandle }))
  sqs.destroy()
  await must('resume', '--consumer', 'Remote')
  await publish(order('Paid', 'rejected', 1, { isBad: true }))
  await cloud.clock.advance('2m')
  const { errors } = await verify()
  await must(...(errors[0]?.split(': outbox ')[1]?.split(' ') ?? []))
  await cloud.clock.advance('30s')
  expect(await effects('Remote', 'stolen')).toEqual([1])
  expect(
    JSON.parse((await cli(['list', '--consumer', 'Remote', '--status', 'dead', '--json'])).out).events,
  ).toHaveLength(1)
})

it('resends a loss of a FIFO consumer that has deleted messages itself during a retry', async () => {
  await events.send(new DisableRuleCommand(ruleOf('Shop/Outbox/Line')))
  await publish(order('Packed', 'gone', 1))
  await events.send(new EnableRuleCommand(ruleOf('Shop/Outbox/Line')))
  const first = order('Packed', 'slow', 1, { failsUntil: cloud.clock.now() + 60_000 })
  await publish(first, ...[2, 3, 4, 5, 6, 7, 8].map((version) => order('Packed', 'slow', version)))
  await cloud.clock.advance('5m')
  expect(await effects('Line', 'slow')).toHaveLength(8)
  expect(missingIn(await verify())).toEqual({ Line: ['gone1'] })
  await repair()
})

it('says that a consumer with a backlog is paused', async () => {
  await must('pause', '--consumer', 'Remote')
  await publish(order('Paid', 'waits', 1))
  const { consumers } = await verify(['--consumer', 'Remote'])
  await must('resume', '--consumer', 'Remote')
  await cloud.clock.advance('5s')
  expect(consumers).toMatchObject([{ unknown: [{ events: 1, reason: expect.stringContaining('paused') }] }])
})

it('finds a consumer in another stack that has no alarms and has lost its rule', async () => {
  const { EventBusName, Name } = ruleOf('Team/Remote')
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
  await events.send(new DeleteRuleCommand({ EventBusName, Name }))
  await publish(order('Paid', 'cut', 1))
  const result = await verify()
  expect(missingIn(result)).toEqual({ Remote: ['cut1'] })
  expect(result.stacks).toEqual(['Shop', 'Team'])
  await repair()
  expect(await effects('Remote', 'cut')).toEqual([1])
})
