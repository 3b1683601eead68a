import { LambdaClient, UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { ReceiveMessageCommand, SendMessageBatchCommand } from '@aws-sdk/client-sqs'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, vi } from 'vitest'
import { MAX_LEFT_IN_QUEUE } from '../../lib/dead-letter/keeper.js'
import { thingHappened } from '../support/events.js'
import { type ConsumerName, pathOf, setUpShop } from './set-up.js'

const IS_LONG = process.env['OUTBOX_LONG_TESTS'] === '1'
if (IS_LONG) vi.setConfig({ testTimeout: 1_800_000 })

type Shop = Awaited<ReturnType<typeof setUpShop>>

const KEEPER = 'Shop/Outbox/DeadLetterKeeper/Keeper'

/** Receives these events while `Mail` is paused, until SQS itself moves them to the dead-letter queue. */
async function letSqsGiveUp({ cloud, sqs, publish }: Shop, count: number): Promise<string[]> {
  const lambda = new LambdaClient(cloud.clientConfig)
  const UUID = cloud.physicalId(`${pathOf('Mail')}/Mapping`)
  await lambda.send(new UpdateEventSourceMappingCommand({ UUID, Enabled: false }))
  await cloud.clock.advance('1m')
  const ids = await publish(count)
  await cloud.clock.advance('1m')
  const input = {
    QueueUrl: cloud.physicalId(`${pathOf('Mail')}/Queue`),
    MaxNumberOfMessages: 10,
    VisibilityTimeout: 0,
  }
  while ((await sqs.send(new ReceiveMessageCommand(input))).Messages?.length);
  await lambda
    .send(new UpdateEventSourceMappingCommand({ UUID, Enabled: true }))
    .finally(() => lambda.destroy())
  await cloud.clock.advance('1m')
  return ids
}

async function expectOneEffectEach(shop: Shop, names: readonly ConsumerName[], ids: readonly string[]) {
  for (const name of names) {
    expect(await shop.listed(name), name).toEqual(ids.toSorted())
    const { code, out, error } = await shop.run(`redrive --consumer ${name} --all --include-old --yes`)
    expect(code, `${out}\n${error}`).toBe(0)
  }
  await shop.cloud.clock.advance('5m')
  for (const name of names)
    expect([await shop.effects(name), await shop.listed(name)], name).toEqual([ids.toSorted(), []])
}

it('keeps dead letters for 60 days, also those that SQS made, and each has one effect after a redrive', async () => {
  const names = ['Mail', 'Feed', 'Ledger'] as const
  const release = { compact: true }
  const shop = await setUpShop(names, release)
  const ids = await letSqsGiveUp(shop, 10)
  // In parts, because the local cloud must come to rest within a minute of each step.
  for (const count of IS_LONG ? Array(10).fill(99) : [5]) {
    ids.push(...(await shop.publish(count)))
    await shop.cloud.clock.skip('2d')
  }
  await shop.cloud.clock.skip('60d')
  for (const name of names) expect(await shop.kept(name), name).toBe(ids.length)
  await shop.deploy({ ...release, isFixed: true })
  await expectOneEffectEach(shop, names, ids)
})

it('switches to a shared keeper and back, under traffic and with letters in the buckets', async () => {
  const names = ['Mail', 'Ledger'] as const
  const shop = await setUpShop(names, { compact: false })
  const ids: string[] = []
  const write = async (): Promise<void> => void ids.push(...(await shop.publish(1)))
  await write()
  for (const compact of [true, false]) {
    await shop.cloud.clock.skip('9d')
    for (const name of names) expect(await shop.kept(name), name).toBe(ids.length)
    let changes = 0
    await shop.deploy({ compact, isFixed: false }, async () => {
      if (changes++ % 10 === 0) await write()
    })
    const keepers = shop.cloud.resources('AWS::Lambda::Function').filter(({ ref }) => ref.includes('Keeper'))
    expect(keepers.map(({ ref }) => ref.includes('DeadLetterKeeper'))).toEqual([compact, compact])
  }
  await shop.cloud.clock.skip('16d')
  await shop.deploy({ compact: true, isFixed: true })
  await expectOneEffectEach(shop, names, ids)
})

it("moves the third consumer's letters while one's bucket is denied and another's queue is flooded", async () => {
  const shop = await setUpShop(['Mail', 'Audit', 'Feed'], { compact: true })
  const { cloud, sqs } = shop
  const bucket = `${pathOf('Mail')}/DeadLetterBucket`
  cloud.faults.inject({
    service: 's3',
    operation: 'PutObject',
    resource: bucket,
    kind: 'error',
    code: 'AccessDenied',
    status: 403,
  })
  await shop.publish(3)
  // The flood comes an hour before these dead letters are old enough to move.
  await cloud.clock.skip('167h')
  const QueueUrl = cloud.physicalId(`${pathOf('Audit')}/DeadLetterQueue`)
  const letter = (_: unknown, place: number) => ({
    Id: String(place),
    MessageBody: JSON.stringify(
      eventBridgeEvent(thingHappened.create({ aggregateId: 'flood', data: { text: '' } })),
    ),
  })
  const flood = IS_LONG ? MAX_LEFT_IN_QUEUE + 500 : 50
  for (let sent = 0; sent < flood; sent += 10)
    await sqs.send(new SendMessageBatchCommand({ QueueUrl, Entries: Array.from({ length: 10 }, letter) }))
  const lines: string[] = []
  cloud.listen({
    onLogLine: ({ functionName, line }) => functionName === cloud.physicalId(KEEPER) && lines.push(line),
  })
  await cloud.clock.skip('2h')

  expect([await shop.kept('Mail'), await shop.kept('Feed')]).toEqual([0, 3])
  expect(await shop.kept('Audit')).toBeGreaterThanOrEqual(3 + Math.max(0, flood - MAX_LEFT_IN_QUEUE - 10))
  expect(
    new Set(lines.join().match(/(?<=Could not keep the dead letters of the consumer )\w+\. \w+/g)),
  ).toEqual(new Set(['Mail. AccessDenied']))
})

it('pages for a denied bucket, and for a new dead letter while an old one waits, and every command finds its way', async () => {
  const shop = await setUpShop(['Mail', 'Audit', 'Ledger'], { compact: true })
  const { cloud } = shop
  const bucket = `${pathOf('Audit')}/DeadLetterBucket`
  const [first] = await shop.publish(1)
  await cloud.clock.advance('1h')
  const waiting = ['Audit', 'Ledger', 'Mail'].map((name) => `${name} consumer-dead-letters`)
  expect(await shop.paging()).toEqual(waiting)
  const [second] = await shop.publish(1)
  await cloud.clock.advance('10m')
  expect(await shop.paging()).toContain('Mail consumer-new-dead-letters')

  for (const command of [
    'status',
    'verify',
    `list --consumer Audit --status dead`,
    'pause --consumer Mail --yes',
    'resume --consumer Mail --yes',
  ])
    expect(await shop.run(command), command).toMatchObject({ code: 0 })
  expect(await shop.run(`drop ${second} --consumer Ledger --yes`)).toMatchObject({ code: 0 })
  expect(await shop.listed('Ledger')).toEqual([first])

  cloud.faults.inject({
    service: 's3',
    resource: bucket,
    caller: KEEPER,
    kind: 'error',
    code: 'AccessDenied',
    status: 403,
  })
  await cloud.clock.advance('190m')
  expect(await shop.paging()).toEqual([...waiting, 'DeadLetterKeeper keeper-failing'].sort())
  expect((await shop.run('doctor')).out).toMatch(/Shop-Outbox-DeadLetterKeeper-\w+-keeper-failing is firing/)
})
