// One cloud goes through a series of careless deployments. Each test starts where the one before it ended.

import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DisableRuleCommand, EnableRuleCommand, EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import {
  DeleteQueueCommand,
  PurgeQueueCommand,
  ReceiveMessageCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { keptKey, keptText } from '../../../../lib/dead-letter/kept-letter.js'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import type { Finding } from '../../../commands/doctor/check.js'
import { useShortPolls } from '../erase/short-polls.js'
import { signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { setUpVersions, type Version } from './set-up.js'

useShortPolls()

const synth = await setUpVersions()
const cloud = await startEnforcedCloud({
  assembly: synth({ bucketName: 'shop-first-letters', isDown: true }),
})
const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
const sqs = new SQSClient(cloud.clientConfig)
const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
afterAll(async () => {
  await cloud.stop()
  for (const client of [documents, sqs, s3]) client.destroy()
})

const MINUTE = 60_000
let deployed: Version = {}
function deploy(version: Version) {
  deployed = version
  return cloud.deploy(synth(version))
}
const idOf = (path: string): string => cloud.physicalId(`Shop/Outbox/${path}`)
const nameOf = (path: string): string => idOf(path).split('/').at(-1) ?? ''

/** Keeps the handler down until the old queue's mapping is gone, because a retry can fall due during the deployment. */
async function replaceQueues(version: Version): Promise<void> {
  await deploy({ ...version, isDown: true })
  await deploy(version)
}

function eventOf(aggregateId: string, aggregateVersion?: number, minutes?: number): OutboxEvent {
  const when =
    minutes === undefined
      ? { aggregateVersion }
      : { availableAt: new Date(cloud.clock.now() + minutes * MINUTE) }
  return thingHappened.create({ aggregateId, data: { text: 'secret' }, ...when })
}

let tableName = idOf('Table')

async function publish(source: string, ...events: OutboxEvent[]): Promise<void> {
  const outbox = new Outbox({ tableName, source, client: documents, clock: cloud.clock })
  await outbox.transact((tx) => tx.publish(...events))
  await cloud.clock.advance('5s')
}

/** The versions that took effect, in order. */
async function handled(sk: string): Promise<unknown[]> {
  const Key = { pk: 'LEDGER', sk }
  const { Item } = await documents.send(new GetCommand({ TableName: cloud.physicalId('Shop/Work'), Key }))
  return Item?.['seen'] ?? []
}

async function run(role: string, ...words: readonly string[]) {
  await signIn(cloud, `Shop/${role}`)
  const { code, out, error } = await runInShop(cloud, [...words, '--json'])
  return { code, error, ...JSON.parse(out || '{}') }
}

/** The exit code, what the check found, and any other problem. */
async function doctor(role = 'Operator'): Promise<{ code: number; findings: Finding[] }> {
  const { code, findings } = await run(role, 'doctor')
  return {
    code,
    findings: findings.filter(
      ({ check, result }: Finding) => check === 'left behind' || result === 'problem',
    ),
  }
}

/** Deploys the grants that `doctor` gave. */
async function grant(findings: readonly Finding[]): Promise<void> {
  const from = findings.flatMap(
    ({ mend = '' }) => /grantRecover\(role, \{ from: \['(.+?)'/.exec(mend)?.[1] ?? [],
  )
  if (from.some((name) => !deployed.from?.includes(name))) await deploy({ ...deployed, from })
}

/** Follows the advice of `doctor`, and lets the consumer work. */
async function follow(findings: readonly Finding[], time = '10s'): Promise<void> {
  await grant(findings)
  for (const { leftover } of findings)
    expect(await run('Recoverer', ...(leftover?.recover ?? []), '--yes')).toMatchObject({
      code: 0,
      complete: true,
    })
  await cloud.clock.advance(time)
}

const first = {
  queue: nameOf('Books/Queue'),
  queueUrl: idOf('Books/Queue'),
  deadLetters: nameOf('Books/DeadLetterQueue'),
  bucket: idOf('Books/DeadLetterBucket'),
}
let found: Finding[] = []

it('finds the waiting events, dead letters and kept letters after `fifo` is added and the bucket renamed', async () => {
  await publish('shop', ...[3, 1, 4, 2].map((version) => eventOf('a', version)), eventOf('bad', 1))
  const body = JSON.stringify(eventBridgeEvent(eventOf('kept', 1), { source: 'shop' }))
  const letter = { messageId: randomUUID(), sentAt: new Date().toISOString(), body, attributes: {} }
  await s3.send(new PutObjectCommand({ Bucket: first.bucket, Key: keptKey(letter), Body: keptText(letter) }))
  await cloud.clock.advance('2m')
  await replaceQueues({ fifo: true })

  const { code, findings } = await doctor()
  found = findings
  expect(code).toBe(1)
  expect(findings.map(({ leftover }) => leftover)).toMatchObject([
    { kind: 'bucket', name: first.bucket, count: 1 },
    { kind: 'dead-letter queue', name: first.deadLetters, count: 1 },
    { kind: 'queue', name: first.queue, count: 4 },
  ])
  expect(findings[2]?.mend).toBe(
    `\`outbox recover Books --from ${first.queue}\`. If nobody needs them, delete it. ` +
      `Recovering it takes an administrator, or \`consumer.grantRecover(role, { from: ['${first.queue}'] })\`; docs/changing.md#leftovers`,
  )
})

it('`status` mentions them', async () => {
  const leftBehind = '6 events in 3 places that nothing reads. Run `outbox doctor`'
  expect(await run('Operator', 'status')).toMatchObject({ code: 0, leftBehind })
})

it('`erase` names them, and is not complete', async () => {
  const { code, complete, places } = await run('Eraser', 'erase', 'Thing/a', '--dry-run')
  expect({ code, complete }).toEqual({ code: 1, complete: false })
  expect(places.filter(({ gaps }: { gaps: string[] }) => gaps.length > 0)).toMatchObject([
    { place: `the former bucket ${first.bucket}` },
    { place: `the former dead-letter queue ${first.deadLetters}` },
    { place: `the former queue ${first.queue}`, gaps: [expect.stringContaining('4 waiting events')] },
  ])
})

it('a role that may not read stack events hears that it cannot check, and fails', async () => {
  expect(await doctor('WithoutStackEvents')).toMatchObject({
    code: 1,
    findings: [{ result: 'unknown' }, { check: 'your permissions', result: 'problem' }],
  })
  expect(await run('WithoutStackEvents', 'erase', 'Thing/nobody', '--dry-run')).toMatchObject({
    code: 1,
    places: expect.arrayContaining([
      expect.objectContaining({ gaps: [expect.stringContaining('DescribeStackEvents')] }),
    ]),
  })
})

it("refuses a role without the grant, a queue that is in use, and one that is not the stack's", async () => {
  const recover = (role: string, from: string) => run(role, 'recover', 'Books', '--from', from, '--yes')
  const refusal = (why: string) => ({ code: 1, error: expect.stringContaining(why) })
  expect(await recover('Operator', first.deadLetters)).toMatchObject(refusal('sqs:receivemessage'))
  expect(await recover('Operator', first.bucket)).toMatchObject(refusal('s3:GetObject'))
  for (const name of [first.deadLetters, first.bucket])
    expect(await recover('Recoverer', name)).toMatchObject(
      refusal(`grantRecover(role, { from: ['${name}'] })`),
    )
  expect(await recover('Recoverer', idOf('Books/DeadLetterQueue'))).toMatchObject(refusal('still in use'))
  expect(await recover('Recoverer', 'invoices')).toMatchObject(
    refusal('No deployment of Shop, Team left invoices behind'),
  )
})

it('gives no other consumer what belongs to the one that has the same place', async () => {
  await grant(found)
  expect(await run('Recoverer', 'recover', 'Mail', '--from', first.bucket, '--yes')).toMatchObject({
    code: 1,
    moved: 0,
    reasons: [{ why: expect.stringContaining('it belongs to Books') }],
  })
})

it('moves nothing into the FIFO queue while a message waits for its retry', async () => {
  skipWaits()
  // The waits are random, so this makes sure that one is hidden.
  await sqs.send(new ReceiveMessageCommand({ QueueUrl: first.queueUrl, VisibilityTimeout: 60 }))
  expect(await run('Recoverer', 'recover', 'Books', '--from', first.queue, '--dry-run')).toMatchObject({
    count: 4,
  })
  expect(await run('Recoverer', 'recover', 'Books', '--from', first.queue, '--yes')).toMatchObject({
    code: 1,
    moved: 0,
    left: 4,
  })
})

it('moves them into the FIFO queue in order, and then `doctor` names only the empty ones that still exist', async () => {
  skipWaits(cloud.clock.now)
  await cloud.clock.advance('5m')
  await follow(found)
  expect(await Promise.all(['a', 'bad', 'kept'].map(handled))).toEqual([[1, 2, 3, 4], [1], [1]])
  await sqs.send(new DeleteQueueCommand({ QueueUrl: first.queueUrl }))
  const what = `nothing in Shop, Team. These are empty, and you can delete them: ${first.bucket}, ${first.deadLetters}`
  expect(await doctor()).toMatchObject({ code: 0, findings: [{ result: 'ok', what }] })
})

it("moves a rule's undelivered events into the FIFO queue in order, and leaves other messages", async () => {
  const QueueUrl = idOf('Books/UndeliveredQueue')
  const events = [2, 1].map((version) => eventBridgeEvent(eventOf('late', version), { source: 'shop' }))
  for (const body of [...events, 'no event'])
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(body) }))
  expect((await doctor()).findings[0]?.mend).toContain('`outbox recover Books`')

  expect(await run('Operator', 'recover', 'Books', '--yes')).toMatchObject({ code: 1 })
  expect(await run('Recoverer', 'recover', 'Books', '--yes')).toMatchObject({
    code: 1,
    sent: 2,
    kept: 1,
    failures: [{ reason: 'it is not an event' }],
  })
  await cloud.clock.advance('10s')
  expect(await handled('late')).toEqual([1, 2])
  await sqs.send(new PurgeQueueCommand({ QueueUrl }))
})

it('replays what a disabled rule has missed, although there is no archive', async () => {
  const events = new EventBridgeClient(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const [EventBusName, Name] = idOf('Books/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  await cloud.clock.advance('1m')
  const since = new Date().toISOString()
  await publish('shop', eventOf('missed', 1), eventOf('missed', 2), eventOf('also', 1))
  await events.send(new EnableRuleCommand({ EventBusName, Name }))
  await cloud.clock.advance('1m')
  expect(await handled('missed')).toEqual([])

  const replay = (role: string) =>
    run(role, 'replay', '--from', 'rows', '--since', since, '--to', 'Books', '--yes')
  expect(await replay('Operator')).toMatchObject({ code: 1, error: expect.stringContaining('grantRecover') })
  expect(await replay('Recoverer')).toMatchObject({ code: 0, sent: 3 })
  await cloud.clock.advance('10s')
  expect(await Promise.all(['missed', 'also'].map(handled))).toEqual([[1, 2], [1]])
})

const handledAsAccounts = eventOf('a', 7)

it('gives a renamed consumer its events, and its inbox before them', async () => {
  await deploy({ fifo: true, isDown: true })
  await publish('shop', eventOf('a', 5), eventOf('a', 6))
  await replaceQueues({ id: 'Accounts', isOrdered: true })
  await publish('shop', handledAsAccounts)
  await cloud.clock.advance('30s')

  const { code, findings } = await doctor()
  expect(code).toBe(1)
  expect(findings.map(({ leftover }) => leftover)).toMatchObject([
    { kind: 'inbox', recover: ['recover', 'Accounts', '--from', 'inbox:Books'] },
    { kind: 'queue', count: 2, consumer: 'Accounts' },
  ])
  await follow(findings, '1m')
  expect(await handled('a')).toEqual([1, 2, 3, 4, 5, 6, 7])
  // The inbox knows the events from before the rename.
  expect(
    await run('Operator', 'replay', '--aggregate', 'Thing/a', '--to', 'Accounts', '--yes'),
  ).toMatchObject({ code: 1, error: expect.stringContaining('Accounts has already handled every event') })
})

it('does not call a queue empty before SQS has had the time to count it', async () => {
  const queue = nameOf('Accounts/Queue')
  let now = cloud.clock.now()
  skipWaits(() => now)
  await deploy({ id: 'Ledger', consumerName: 'Accounts' })
  const deletable = async () =>
    /delete them: (.*?)(\. |$)/.exec((await doctor()).findings[0]?.what ?? '')?.[1]
  expect(await deletable()).not.toContain(queue)
  now = cloud.clock.now() + 2 * MINUTE
  expect(await deletable()).toContain(queue)
})

it('only warns of a new `consumerName`, unless the consumer waits for earlier events', async () => {
  const leftover = { kind: 'inbox' }
  await deploy({ id: 'Ledger', isOrdered: true })
  expect(await doctor()).toMatchObject({ code: 1, findings: [{ leftover }, { leftover }] })
  await deploy({ id: 'Ledger' })
  const warning = { result: 'ok', isWarning: true, leftover }
  expect(await doctor()).toMatchObject({ code: 0, findings: [warning, warning] })
})

it('recovers an event that was handled under a former name only after that inbox is copied', async () => {
  for (const event of [handledAsAccounts, eventOf('unhandled', 1)]) {
    const MessageBody = JSON.stringify(eventBridgeEvent(event, { source: 'shop' }))
    await sqs.send(new SendMessageCommand({ QueueUrl: idOf('Ledger/UndeliveredQueue'), MessageBody }))
  }
  expect(await run('Recoverer', 'recover', 'Ledger', '--yes')).toMatchObject({
    code: 1,
    sent: 1,
    failures: [{ reason: expect.stringContaining('`outbox recover Ledger --from inbox:Accounts`') }],
  })

  const { findings } = await doctor()
  const inbox = { result: 'problem', leftover: { kind: 'inbox' } }
  expect(findings).toMatchObject([inbox, inbox, { check: 'consumers' }])
  await follow(findings.slice(0, 2))
  expect(await run('Recoverer', 'recover', 'Ledger', '--yes')).toMatchObject({ code: 0, sent: 1 })
  await cloud.clock.advance('10s')
  expect([await handled('a'), await handled('unhandled')]).toEqual([[1, 2, 3, 4, 5, 6, 7], [1]])
})

it('finds the scheduled events of a former source, whether they went out, are dead or still wait', async () => {
  await publish(
    'shop',
    eventOf('soon', undefined, 2),
    eventOf('dead', undefined, 13),
    eventOf('later', undefined, 30),
  )
  await deploy({ id: 'Ledger', source: 'store', teamSource: 'shop' })
  expect(await doctor()).toMatchObject({
    code: 1,
    findings: [
      { leftover: { name: 'source:shop', count: 3 } },
      {
        what: 'Mail still listens to the former source shop, so it gets no new events',
        mend: expect.stringMatching(/ignore this until \d{4}-/),
      },
    ],
  })
  // The outbox sends the former source for as long as a consumer takes it.
  await cloud.clock.advance('8m')
  await deploy({ id: 'Ledger', source: 'store' })
  await cloud.clock.advance('11m')
  expect(await handled('soon')).toEqual([])

  const { findings } = await doctor('Recoverer')
  expect(findings).toMatchObject([
    { what: '1 event is dead' },
    { leftover: { count: 3 }, mend: expect.not.stringContaining('grantRecover') },
  ])
  await follow(findings.slice(1), '17m')
  for (const id of ['soon', 'dead', 'later']) expect(await handled(id), id).toHaveLength(1)
  expect((await doctor('Recoverer')).code).toBe(0)
})

it('finds a scheduled event in the table of an outbox that was wrapped in another construct', async () => {
  const table = tableName
  await publish('store', eventOf('wrapped', undefined, 2))
  await deploy({ id: 'Ledger', source: 'market', isWrapped: true, sharesTable: true })

  const { code, findings } = await doctor()
  expect(code).toBe(1)
  expect(findings.map(({ leftover }) => leftover)).toMatchObject([{ kind: 'table', name: table, count: 1 }])
  await follow(findings, '8m')
  expect(await handled('wrapped')).toHaveLength(1)
  expect((await doctor()).code).toBe(0)
  // The table still has its published rows.
  expect(await run('Eraser', 'erase', 'Thing/a', '--dry-run')).toMatchObject({
    complete: false,
    places: expect.arrayContaining([expect.objectContaining({ place: `the former table ${table}` })]),
  })
})

it("finds the events in the app's own table after the outbox has left it, also if today's table is a copy", async () => {
  const work = cloud.physicalId('Shop/Work')
  tableName = work
  const [moved, copied] = [eventOf('moved', undefined, 2), eventOf('copied', undefined, 2)]
  await publish('market', moved, copied)
  await deploy({ id: 'Ledger', source: 'market', isWrapped: true })
  const Key = { pk: 'OUTBOX#Thing#copied', sk: copied.eventId }
  const { Item } = await documents.send(new GetCommand({ TableName: work, Key }))
  await documents.send(new PutCommand({ TableName: cloud.physicalId('Shop/Messaging/Outbox/Table'), Item }))

  // The table has lost the outbox's index, and only `grantRecover` allows a scan.
  const hint = expect.stringContaining(`outbox recover --from ${work} --dry-run`)
  const unchecked = await doctor('Recoverer')
  expect(unchecked).toMatchObject({ code: 0, findings: [{ result: 'unknown', mend: hint }] })
  await grant(unchecked.findings)
  const { code, findings } = await doctor('Recoverer')
  expect([code, findings]).toMatchObject([1, [{ leftover: { kind: 'table', name: work, count: 2 } }]])
  await follow(findings, '8m')
  expect([await handled('moved'), await handled('copied')].map(({ length }) => length)).toEqual([1, 1])
  expect(await doctor('Recoverer')).toMatchObject({ code: 0, findings: [{ result: 'ok' }] })
})
