// Losses that the check can prove, and healthy consumers that look like one. IAM is enforced, and the tests share one history.

import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { SQS } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { expect, it, onTestFinished } from 'vitest'
import { countsIn, type Deployed, missingIn, order, setUp } from '../commands/verify/set-up.js'
import { runVerifier } from './run.js'

const MAIL: Deployed = { name: 'Mail', types: ['Sent'], effects: 'outside' }
const STOCK: Deployed = { name: 'Stock', types: ['Placed'] }
const BRIEF: Deployed = { name: 'Brief', types: ['Paid'], keepDeadLettersDays: 14 }

const { cloud, events, assembly, publish, must, cli, verify, purge, effects } = await setUp(
  { hasTopic: true, sweeper: { interval: Duration.hours(1) } },
  [MAIL, STOCK, BRIEF],
)
const inMinutes = (minutes: number) => cloud.clock.now() + minutes * 60_000

/** Resends, and expects the effect once and a clean run. */
async function expectRepair(consumer: string, id: string): Promise<void> {
  expect(missingIn(await verify(['--resend', '--yes']))).toEqual({ [consumer]: [`${id}1`] })
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
  expect(await effects(consumer, id)).toEqual([1])
}

it('an event is missing if it was purged after its handler hung', async () => {
  await publish(order('Sent', 'hung', 1, { hangsUntil: inMinutes(1) }))
  await cloud.kill('Shop/MailHandler')
  await purge('Shop/Outbox/Mail')
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1 })
  expect((await cli(['verify', '--resend', '--dry-run'])).error).toContain('has tried 1 of them before')
  await expectRepair('Mail', 'hung')
})

it('an event is missing if it waited in a queue that was replaced', async () => {
  await publish(order('Sent', 'before', 1))
  await must('pause', '--consumer', 'Mail')
  await publish(order('Sent', 'waiting', 1))
  await cloud.deploy(assembly([{ ...MAIL, constructId: 'Mailer' }, STOCK, BRIEF]))
  await publish(order('Sent', 'after', 1))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 1 })
  await expectRepair('Mail', 'waiting')
})

it('an event is not missing while it is retried after a redrive in the SQS console', async () => {
  await publish(order('Placed', 'redriven', 1, { isBadUntil: inMinutes(1), failsUntil: inMinutes(55) }))
  await cloud.clock.advance('45m')
  const sqs = new SQS(cloud.clientConfig)
  onTestFinished(() => sqs.destroy())
  const [SourceArn, DestinationArn] = ['DeadLetterQueue', 'Queue'].map((id) =>
    cloud.attribute(`Shop/Outbox/Stock/${id}`, 'Arn'),
  )
  await sqs.startMessageMoveTask({ SourceArn, DestinationArn })
  await publish(order('Placed', 'other', 1))
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
  expect(await effects('Stock', 'redriven')).toEqual([])
  await cloud.clock.advance('20m')
  expect(await effects('Stock', 'redriven')).toEqual([1])
})

it("the keeper's move does not hide a loss in a busy queue", async () => {
  await publish(order('Placed', 'kept', 1, { isBad: true }))
  await cloud.clock.skip('167h')
  const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/Stock/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(order('Placed', 'lost', 1))
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
  await cloud.clock.advance('78m')
  const until = new Date(cloud.clock.now()).toISOString()
  await publish(order('Placed', 'fine', 1), order('Placed', 'busy', 1, { failsUntil: inMinutes(0.1) }))
  const result = await verify(['--until', until, '--resend', '--yes'])
  expect(missingIn(result)).toEqual({ Stock: ['lost1'] })
  await cloud.clock.advance('5m')
})

it('a dead letter that expires after `keepDeadLettersFor` is not missing, even if that limit is raised', async () => {
  await publish(order('Paid', 'expired', 1, { isBad: true }))
  await cloud.clock.skip('15d')
  const result = await verify(['--consumer', 'Brief'])
  expect(countsIn(result)).toEqual({ Brief: { unknown: 1 } })
  expect(result.consumers[0]?.unknown).toMatchObject([
    { code: 'deadLettersExpired', entries: [{ aggregateId: 'expired' }] },
  ])
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })

  await cloud.deploy(
    assembly([{ ...MAIL, constructId: 'Mailer' }, STOCK, { ...BRIEF, keepDeadLettersDays: 30 }]),
  )
  await cloud.clock.advance('5m')
  expect(countsIn(await verify(['--consumer', 'Brief']))).toEqual({ Brief: { unknown: 1 } })
})
