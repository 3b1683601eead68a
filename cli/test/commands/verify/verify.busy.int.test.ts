// A consumer whose queue is never empty, beside an audit log.

import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { countsIn, type Deployed, missingIn, order, setUp } from './set-up.js'

const SHIPPING: Deployed = { name: 'Shipping', types: ['Placed', 'Refunded'] }
const AUDIT: Deployed = { name: 'Audit', types: ['*'], effects: 'repeatable' }

const { cloud, events, assembly, cli, must, verify, publish, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) } },
  [SHIPPING, AUDIT],
)

async function lose(...lost: Parameters<typeof publish>): Promise<void> {
  const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/Shipping/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await publish(...lost)
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
}

const failing = (id: string, minutes: number) =>
  order('Placed', id, 1, { failsUntil: cloud.clock.now() + minutes * 60_000 })

/** Fills the queue with newer messages, and returns the flags of a range that ends before them. */
async function keepBusy(): Promise<string[]> {
  const until = new Date(cloud.clock.now()).toISOString()
  await publish(order('Placed', 'fine', 1), ...['w', 'x', 'y', 'z'].map((id) => failing(id, 0.1)))
  return ['--until', until]
}

it('names and resends a lost event, but not an old one that is still retried', async () => {
  await lose(order('Placed', 'lost', 1))
  await cloud.clock.advance('10m')
  await publish(failing('retried', 41))
  await cloud.clock.advance('40m')
  const result = await verify([...(await keepBusy()), '--resend', '--yes'])
  await cloud.clock.advance('17m')
  expect(missingIn(result)).toEqual({ Shipping: ['lost1'] })
  expect(result.consumers[1]?.unknown).toMatchObject([{ code: 'queued', events: 1 }])
  expect([await effects('Shipping', 'lost'), await effects('Shipping', 'retried')]).toEqual([[1], [1]])
})

it('does not call an old event missing while it waits after a redrive', async () => {
  await cloud.clock.advance('35m')
  const now = cloud.clock.now()
  await publish(order('Placed', 'redriven', 1, { isBadUntil: now + 60_000, failsUntil: now + 41 * 60_000 }))
  await cloud.clock.advance('40m')
  await must('redrive', '--consumer', 'Shipping', '--all')
  const result = await verify(await keepBusy())
  await cloud.clock.advance('5m')
  expect(countsIn(result)['Shipping']).toEqual({ unknown: 1 })
})

it('warns before it resends a type that the inbox has never recorded', async () => {
  await publish(order('Placed', 'a', 1))
  await lose(order('Refunded', 'a', 2), order('Placed', 'b', 1))
  const { error } = await cli(['verify', '--resend', '--dry-run'])
  expect(error.match(/WARNING: the inbox has no \w+/g)).toEqual(['WARNING: the inbox has no Refunded'])
})

it('lists a renamed type although the audit log takes it', async () => {
  await publish(order('Placed', 'c', 1), order('Created', 'd', 1))
  expect((await verify()).unwanted).toMatchObject([{ type: 'Created' }])
})

it('names the events of a type that a consumer gained, and replays only those', async () => {
  const paid = order('Paid', 'e', 1)
  for (const event of [paid, order('Placed', 'dead', 1, { isBad: true }), order('Paid', 'e', 2)])
    await publish(event)
  await cloud.deploy(
    assembly([{ ...SHIPPING, types: ['Placed', 'Paid'] }, AUDIT, { name: 'Added', types: ['Paid'] }]),
  )
  await cloud.clock.advance('5s')
  const { code, out } = await cli(['verify'])
  expect(code).toBe(0)
  expect(out).toMatch(new RegExp(`Shipping, 2 Paid events from .*\n.*Order/e  ${paid.eventId}`))
  expect(out).toMatch(/^Added was added after 2 events\..*\n\n/m)
  const replay = /outbox (replay --to Shipping .*)/.exec(out)?.[1]?.split(' ') ?? []
  expect(JSON.parse((await cli([...replay, '--yes', '--json'])).out)).toMatchObject({ sent: 2 })
})
