// A release renames a type while its timers wait. An audit log takes every event, IAM is enforced, and each test continues
// where the one before ended.

import { PutRuleCommand, PutTargetsCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it, vi } from 'vitest'
import { orderEvent } from '../commands/verify/definitions.js'
import { countsIn, type Deployed, missingIn, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

const AUDIT: Deployed = { name: 'Audit', types: ['*'], effects: 'repeatable' }
const TRIALS: Deployed = { name: 'Trials', types: ['TrialEnds'], isInTeam: true }
const billing = (...types: string[]): Deployed => ({
  name: 'Billing',
  types: ['InvoiceDue', ...types],
  effects: 'outside',
})
const ON_CALL = { role: 'Shop/OnCall' }

const { cloud, events, assembly, publish, cli, verify, effects } = await setUp(
  { hasTopic: true, sweeper: { interval: Duration.minutes(5) } },
  [AUDIT, billing('PaymentDue', 'TrialEnds', 'CardExpires')],
)
/** `occurredAt` comes from the test's own `Date`, which does not follow the cloud. */
function timer(type: string, aggregateId: string, minutes: number) {
  const now = cloud.clock.now()
  vi.useFakeTimers({ now, toFake: ['Date'] })
  const event = orderEvent(type).create({
    aggregateId,
    data: {},
    availableAt: new Date(now + minutes * 60_000),
  })
  vi.useRealTimers()
  return event
}

it("a renamed type's timers are missing until a consumer gets them, or their type is dropped", async () => {
  await publish(
    timer('PaymentDue', 'returns', 10),
    timer('TrialEnds', 'moves', 10),
    timer('CardExpires', 'dropped', 10),
    timer('CardExpires', 'later', 90),
    timer('Unused', 'nobody', 10),
  )
  await cloud.deploy(assembly([AUDIT, billing()]))
  // A timer that is written within the deployment's last moment still counts as Billing's.
  await cloud.clock.advance('2s')
  await publish(
    timer('InvoiceDue', 'new', 10),
    timer('PaymentDue', 'afterwards', 10),
    order('PaymentDue', 'plain', 1),
  )
  await cloud.clock.advance('15m')
  expect(await runVerifier(cloud)).toMatchObject({ missing: 3, completed: true })
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('drop --consumer Billing --type CardExpires')

  const refused = await verify(['--resend', '--yes'])
  expect(refused).toMatchObject({ code: 1, complete: false, resent: [] })
  expect(missingIn(refused)['Billing']?.sort()).toEqual(['dropped', 'moves', 'returns'])
  // `afterwards` and `plain` are the two of PaymentDue.
  expect(Object.fromEntries(refused.unwanted.map(({ type, events }) => [type, events]))).toEqual({
    PaymentDue: 2,
    Unused: 1,
  })
  expect(refused.consumers[1]?.strandedTypes).toEqual(['CardExpires', 'PaymentDue', 'TrialEnds'])

  const drop = (type: string, ...flags: string[]) =>
    cli(['drop', '--consumer', 'Billing', '--type', type, ...flags], { ...ON_CALL, ask: async () => 'n' })
  for (const harmless of [
    ['InvoiceDue', '--yes'],
    ['Typo', '--yes'],
    ['PaymentDue', '--error', 'Any', '--yes'],
    ['PaymentDue', '--dry-run'],
    ['PaymentDue'],
  ])
    await drop(...harmless)
  expect(await drop('CardExpires', '--yes')).toMatchObject({
    code: 0,
    out: expect.stringContaining('All timers of CardExpires'),
  })
  expect(JSON.parse((await cli(['drop', '--history', '--json'])).out).drops).toMatchObject([
    { consumer: 'Billing', eventType: 'CardExpires', eventId: null, reason: 'AllTimers' },
  ])

  await cloud.deploy(assembly([AUDIT, billing('PaymentDue'), TRIALS]))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 2, completed: true })
  expect(missingIn(await verify(['--consumer', 'Billing']))).toEqual({ Billing: ['returns'] })
  expect(missingIn(await verify(['--resend', '--yes']))).toEqual({ Billing: ['returns'], Trials: ['moves'] })
  await cloud.clock.advance('1m')
  expect([await effects('Billing', 'returns'), await effects('Trials', 'moves')]).toEqual([[0], [0]])

  await cloud.clock.skip('70m')
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
  expect(countsIn(await verify())['Billing']).toEqual({ handled: 2, dropped: 2, earlier: 2 })

  await cloud.deploy(assembly([AUDIT, TRIALS, billing('CardExpires')]))
  const { out } = await cli('replay --to Billing --type CardExpires --since 1d --dry-run --json'.split(' '))
  expect(JSON.parse(out)).toMatchObject({ events: 0, leftOut: { dropped: 2 } })
})

class WithPlainRule extends TransactionalOutbox {
  constructor(scope, id, props) {
    super(scope, id, props)
    new Rule(scope, 'Plain', {
      eventBus: this.eventBus,
      eventPattern: { source: ['shop'], detailType: ['ToRule'] },
      targets: [new SqsQueue(new Queue(scope, 'PlainQueue'))],
    })
  }
}

it('a timer is not missing if any target has taken over its type, or once it is dropped', async () => {
  const types = ['ToNamed', 'ToRule', 'ToLateRule', 'ToGone', 'ById', 'ByType']
  await cloud.deploy(assembly([AUDIT, TRIALS, billing(...types)]))
  await cloud.clock.advance('2s')
  const timers = types.map((type) => timer(type, type, 10))
  await publish(...timers)
  const named: Deployed = { name: 'Named', types: ['ToNamed', '*'], effects: 'outside' }
  const gone: Deployed = { name: 'Gone', types: ['ToGone'], effects: 'outside' }
  await cloud.deploy(assembly([AUDIT, TRIALS, billing(), named, gone], { construct: WithPlainRule }))
  await cloud.clock.advance('18m')
  expect([await effects('Named', 'ToNamed'), await effects('Gone', 'ToGone')]).toEqual([[0], [0]])

  await cloud.deploy(assembly([AUDIT, TRIALS, billing(), named]))
  expect.soft(missingIn(await verify())['Billing']?.sort()).toEqual(['ById', 'ByType', 'ToLateRule'])

  const bus = cloud.physicalId('Shop/Outbox/Named/Rule').split('|')[0]
  const rule = { EventBusName: bus, Name: 'by-hand', EventPattern: '{"detail-type":["ToLateRule"]}' }
  const Targets = [{ Id: 'queue', Arn: `arn:aws:sqs:${cloud.region}:111122223333:by-hand` }]
  await events.send(new PutRuleCommand({ ...rule, State: 'DISABLED' }))
  await events.send(new PutTargetsCommand({ EventBusName: bus, Rule: rule.Name, Targets }))
  expect.soft(missingIn(await verify())['Billing']).toContain('ToLateRule')
  await events.send(new PutRuleCommand({ ...rule, State: 'ENABLED' }))

  const drop = (words: string) => cli(`drop ${words} --yes`.split(' '), ON_CALL)
  const byId = `${timers[4].eventId} --aggregate Order/ById`
  const dropped = await drop(`${byId} --consumer Billing`)
  expect(dropped.code, dropped.error).toBe(0)
  expect
    .soft((await drop(`${timers[0].eventId} --aggregate Order/ToNamed --consumer Billing`)).error)
    .toContain('Billing is not subscribed to it')
  await drop('--consumer Billing --type ByType')
  expect.soft(countsIn(await verify())['Billing']).toEqual({ dropped: 2 })

  await cloud.deploy(
    assembly([AUDIT, TRIALS, { ...billing(), name: 'Invoices', formerName: 'Billing' }, named]),
  )
  expect(countsIn(await verify())['Invoices']).toEqual({ dropped: 2 })
})

it('a later rule does not hide a loss, and a later consumer is not owed a dropped timer', async () => {
  await cloud.deploy(assembly([AUDIT, TRIALS, billing('ToRule', 'Taken')]))
  await cloud.clock.advance('2s')
  const taken = timer('Taken', 'taken', 10)
  await publish(timer('ToRule', 'late', 10), taken)
  await cloud.deploy(assembly([AUDIT, TRIALS, billing()]))
  await cloud.clock.advance('18m')
  await cli(`drop ${taken.eventId} --aggregate Order/taken --consumer Billing --yes`.split(' '))

  const next: Deployed = { name: 'Next', types: ['Taken'] }
  await cloud.deploy(assembly([AUDIT, TRIALS, billing('ToRule'), next], { construct: WithPlainRule }))
  await cloud.clock.advance('2m')
  expect(missingIn(await verify())).toEqual({ Billing: ['late'] })
})
