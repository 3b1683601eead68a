// A consumer whose queue is never empty, beside an audit log.

import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { AwsError, jsonResponse } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { REPLAY_PREFIX } from '../../../../lib/store/layout.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import { findOutbox } from '../../../commands/shared/aws/find-outbox.js'
import { MAX_TRANSIT_MS } from '../../../commands/shared/consumers/queue-backlog.js'
import { verify as createQuery } from '../../../commands/verify/verify.js'
import { countsIn, type Deployed, missingIn, order, setUp } from './set-up.js'

const SHIPPING: Deployed = { name: 'Shipping', types: ['Placed', 'Refunded'] }
const AUDIT: Deployed = { name: 'Audit', types: ['*'], effects: 'repeatable' }
const VIEW: Deployed = { name: 'View', types: ['Placed'], order: 'fromFirst' }

const { cloud, events, assembly, cli, must, verify, commit, publish, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) } },
  [SHIPPING, AUDIT],
)

const lose = (...lost: Parameters<typeof publish>) => loseFor('Shipping', ...lost)

async function loseFor(consumer: string, ...lost: Parameters<typeof publish>): Promise<void> {
  const [EventBusName, Name] = cloud.physicalId(`Shop/Outbox/${consumer}/Rule`).split('|')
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

it('reads the inbox at half the price, and does not believe a stale answer', async () => {
  await publish(order('Placed', 'stale', 1))
  const consistent: unknown[] = []
  onTestFinished(
    cloud.intercept(async ({ operation, input }, next) => {
      if (operation !== 'BatchGetItem') return next()
      consistent.push(JSON.stringify(input).includes('"ConsistentRead":true'))
      return consistent.at(-1) ? next() : jsonResponse({ Responses: {} })
    }),
  )
  expect(countsIn(await verify(['--consumer', 'Shipping']))).toEqual({ Shipping: { handled: 1 } })
  // The log of second runs, the row, both kinds of inbox record, the inbox again, and the reopening.
  expect(consistent).toEqual([true, true, false, false, true, true])
})

const ON_CALL = { role: 'Shop/OnCall' }

async function readPrintedDrop(...flags: string[]): Promise<string[]> {
  await cloud.clock.advance(MAX_TRANSIT_MS)
  const { out, error } = await cli(['verify', ...flags], ON_CALL)
  return /outbox (drop [^`\n]*)/.exec(`${out}\n${error}`)?.[1]?.split(' ') ?? []
}

it('drops a missing event with the printed command, and only once', async () => {
  const event = order('Placed', 'by/hand', 1)
  await lose(event)
  const drop = await readPrintedDrop()
  expect(await cli([...drop, '--dry-run'], ON_CALL)).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 would be dropped'),
    error: expect.stringContaining('only writes a record'),
  })
  expect(await cli(drop, { ...ON_CALL, ask: async () => 'n' })).toMatchObject({ code: 1 })
  const { code, out } = await cli([...drop, '--yes', '--json'], ON_CALL)
  const record = { eventId: event.eventId, messageId: null, reason: 'Missing' }
  expect({ code, ...JSON.parse(out) }).toMatchObject({ code: 0, dropped: 1, missing: [], events: [record] })
  expect(await cli([...drop, '--yes'], ON_CALL)).toMatchObject({
    code: 1,
    error: expect.stringContaining('already dropped'),
  })
  expect(JSON.parse((await cli(['drop', '--history', '--json'])).out).drops).toMatchObject([record])
  expect(await verify(['--resend', '--yes'])).toMatchObject({ code: 0, missing: 0, resent: [] })
})

it('tells the scheduled check of a denied read that it could go on from', async () => {
  const since = new Date(cloud.clock.now()).toISOString()
  await lose(order('Placed', 'unsure', 1))
  await cloud.clock.advance('10m')
  await publish(failing('waiting', 41))
  await cloud.clock.advance('40m')
  const [, until] = await keepBusy()
  const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
  const allow = cloud.intercept(({ operation, input }, next) => {
    if (operation !== 'Query' || !JSON.stringify(input).includes(REPLAY_PREFIX)) return next()
    throw new AwsError('AccessDeniedException', 'User: it is not authorized to perform: dynamodb:Query')
  })
  onTestFinished(allow)
  onTestFinished(clients.close)
  const options = { stack: 'Shop', since, until }
  // The queue stays busy, because the cloud's time stands still while the check waits.
  let now = cloud.clock.now()
  const clock = {
    now: () => now,
    sleep: async (ms: number) => {
      now += ms
    },
  }
  const context = { clients, outbox: await findOutbox(clients, options), options, clock }
  const { uncheckedInApp } = await createQuery(context).select(UNATTENDED)
  await cloud.clock.advance('17m')
  expect(uncheckedInApp).toEqual([expect.stringContaining('you lack permission for dynamodb:Query')])
})

it('reports a drop whose record cannot be written as failed', async () => {
  const event = order('Placed', 'denied', 1)
  await lose(event)
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'PutItem',
    kind: 'error',
    code: 'AccessDeniedException',
  })
  onTestFinished(() => cloud.faults.clear())
  const { code, out } = await cli([...(await readPrintedDrop()), '--yes'], ON_CALL)
  expect(code).toBe(1)
  expect(out.trim().split('\n')).toEqual([
    expect.stringMatching(new RegExp(`^failed  ${event.eventId}  .*(denied|permission)`, 'i')),
    '0 dropped, 0 skipped, 1 failed, 0 missing',
  ])
})

it('does not drop an event that is handled while it asks', async () => {
  await lose(order('Placed', 'late', 1))
  const ask = async (): Promise<string> => {
    await verify(['--resend', '--yes'])
    await cloud.clock.advance('2s')
    return 'y'
  }
  expect(await cli(await readPrintedDrop(), { ...ON_CALL, ask })).toMatchObject({
    code: 1,
    error: expect.stringContaining('Shipping has already handled it'),
  })
})

it('drops nothing that is not shown to be missing', async () => {
  const event = order('Placed', 'kept', 1)
  const expectRefusal = async (consumer: string, aggregate: string, why: string): Promise<void> =>
    expect(
      await cli(['drop', event.eventId, '--consumer', consumer, '--aggregate', aggregate, '--yes'], ON_CALL),
    ).toMatchObject({
      code: 1,
      out: expect.stringContaining('0 dropped'),
      error: expect.stringContaining(why),
    })
  await must('pause')
  await commit(event)
  await expectRefusal('Shipping', 'Order/kept', 'has not published it')
  await must('resume')
  await cloud.clock.advance('5s')
  await expectRefusal('Shipping', 'Order/other', 'has no row with this ID')
  await expectRefusal('Audit', 'Order/kept', 'Audit may have handled it')
})

it('does not drop an event that the consumer is not subscribed to', async () => {
  const event = order('Cancelled', 'unwanted', 1)
  await publish(event)
  const flags = ['--consumer', 'Shipping', '--aggregate', 'Order/unwanted', '--yes']
  expect(await cli(['drop', event.eventId, ...flags], ON_CALL)).toMatchObject({
    code: 1,
    out: expect.stringContaining('0 dropped'),
    error: expect.stringContaining('Shipping is not subscribed to it. Check --consumer'),
  })
})

it('does not take a dead letter that is out of sight for a missing event', async () => {
  const event = order('Placed', 'hidden', 1, { isBad: true })
  await publish(event)
  onTestFinished(
    cloud.intercept(async ({ operation }, next) =>
      operation === 'ReceiveMessage' ? jsonResponse({}) : next(),
    ),
  )
  expect(
    await cli(['drop', event.eventId, '--consumer', 'Shipping', '--aggregate', 'Order/hidden', '--yes']),
  ).toMatchObject({
    code: 1,
    error: expect.stringContaining('There may be more dead letters'),
  })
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
    assembly([{ ...SHIPPING, types: ['Placed', 'Paid'] }, AUDIT, VIEW, { name: 'Added', types: ['Paid'] }]),
  )
  await cloud.clock.advance('5s')
  const { code, out } = await cli(['verify'])
  expect(code).toBe(0)
  expect(out).toMatch(new RegExp(`Shipping, 2 Paid events from .*\n.*Order/e  ${paid.eventId}`))
  expect(out).toMatch(
    /repeats its effects.*Added was added after 2 events\.\n +outbox replay [^\n]* --dry-run\n/s,
  )
  const replay = /outbox (replay --to Shipping .*) --dry-run/.exec(out)?.[1]?.split(' ') ?? []
  expect(JSON.parse((await cli([...replay, '--yes', '--json'])).out)).toMatchObject({ sent: 2 })
})

it('prints the skip that an ordered consumer needs after a missing event is dropped', async () => {
  await publish(order('Placed', 'gap', 1))
  await loseFor('View', order('Placed', 'gap', 2))
  await publish(order('Placed', 'gap', 3))
  const { error } = await cli([...(await readPrintedDrop('--consumer', 'View')), '--yes'], ON_CALL)
  await must(...(/now waits .*outbox (skip [^`]*)/.exec(error)?.[1]?.split(' ') ?? []))
  await cloud.clock.advance('2m')
  expect(await effects('View', 'gap')).toEqual([1, 3])
})

it('does not drop a held event, whose message would then hide the lost one', async () => {
  const held = order('Placed', 'held', 3)
  await publish(order('Placed', 'held', 1))
  await loseFor('View', order('Placed', 'held', 2))
  await publish(held)
  expect(
    await cli(['drop', held.eventId, '--consumer', 'View', '--aggregate', 'Order/held', '--yes'], ON_CALL),
  ).toMatchObject({ code: 1, error: expect.stringContaining('View holds it') })
  expect(missingIn(await verify())).toEqual({ View: ['held2'] })
})
