import { randomUUID } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { PurgeQueueCommand, SendMessageCommand, SetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { Stack } from 'aws-cdk-lib'
import { Rule, RuleTargetInput } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Effect, PolicyStatement, type PolicyStatementProps } from 'aws-cdk-lib/aws-iam'
import type { CfnEventSourceMapping } from 'aws-cdk-lib/aws-lambda'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { defineConsumer, defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { objectKey } from '../../../../lib/archive/archived-event.js'
import { heldKey } from '../../../../lib/consumer/inbox/held-copies.js'
import { inboxKey } from '../../../../lib/consumer/inbox/inbox-store.js'
import { archived, packed } from '../../../../test/support/archive/objects.js'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli, runInShop } from '../../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../../test/support/cloud/rows.js'
import { addFunction, defineRepeatable, otherEvent, signIn } from '../set-up.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()

const define = (type: string, aggregateType: string) =>
  defineEvent(type, { aggregateType, version: 1, schema: z.object({}) })

// Neither has a handler for the events that the tests publish.
const ledgerDefinition = defineConsumer('Ledger', {
  events: [define('Opened', 'Account')],
  effects: 'transaction',
  order: 'fromFirst',
})
const pointsDefinition = defineConsumer('Points', {
  events: [define('Opened', 'Card')],
  allEventsOf: 'Card',
  effects: 'transaction',
})

const setup = await setUpCliCloud({ archive: true }, (shop, outbox) => {
  const { eventBus } = outbox
  const ledger = outbox.addConsumer(ledgerDefinition, {
    handler: addFunction(shop, 'LedgerHandler'),
    inbox: { table: outbox.table },
  })
  const points = outbox.addConsumer(pointsDefinition, {
    handler: addFunction(shop, 'PointsHandler'),
    inbox: { table: outbox.table },
  })
  const mail = outbox.addConsumer(defineRepeatable('Mail', otherEvent), {
    handler: addFunction(shop, 'MailHandler'),
  })
  // Their events stay in their queues.
  for (const { mapping } of [ledger, points, mail])
    (mapping.node.defaultChild as CfnEventSourceMapping).enabled = false
  new Rule(shop, 'Billing', {
    eventBus,
    ruleName: 'billing',
    eventPattern: { source: ['shop'] },
    targets: [new SqsQueue(new Queue(shop, 'Invoices', { queueName: 'invoices' }))],
  })
  new Rule(shop, 'FromBank', {
    eventBus,
    ruleName: 'from-bank',
    eventPattern: { source: ['bank'] },
    targets: [new SqsQueue(mail.queue, { message: RuleTargetInput.fromEventPath('$.detail') })],
  })
  new TransactionalOutbox(new Stack(shop.node.root, 'Bank'), 'Outbox', { source: 'bank', eventBus })
  /** A role with `grantErase` and `grantOperate`, apart from what `denial` forbids. */
  const addEraser = (id: string, denial?: PolicyStatementProps) => {
    const role = addFunction(shop, id)
    for (const owner of [outbox, ledger, points, mail]) owner.grantErase(role)
    for (const owner of [outbox, ledger, points]) owner.grantOperate(role)
    if (denial) role.addToRolePolicy(new PolicyStatement({ effect: Effect.DENY, ...denial }))
  }
  addEraser('Eraser')
  addEraser('WithoutListing', { actions: ['s3:ListBucket'], resources: ['*'] })
  addEraser('WithoutRules', {
    actions: ['events:ListTargetsByRule'],
    notResources: [ledger.rule.ruleArn, points.rule.ruleArn, mail.rule.ruleArn],
  })
  const withoutOperate = addFunction(shop, 'WithoutOperate')
  for (const owner of [outbox, ledger, points, mail]) owner.grantErase(withoutOperate)
})
const { cloud, queues, documents, tableName } = setup
const id = (path: string): string => cloud.physicalId(`Shop/Outbox/${path}`)
const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
afterAll(() => s3.destroy())
const writer = new Outbox({ tableName, source: 'shop', client: documents })

const eventOf = (aggregateType: string, aggregateId: string) =>
  define('Changed', aggregateType).create({
    aggregateId,
    aggregateVersion: 2,
    data: {},
  })

async function publish(...events: OutboxEvent[]): Promise<void> {
  await writer.transact((tx) => tx.publish(...events))
  await untilSettled(cloud, async () =>
    (await readRows(setup)).every(({ obStatus }) => obStatus !== 'PENDING'),
  )
}

const hasRow = async ({ eventId }: { eventId: string }) =>
  (await readRows(setup)).some(({ sk }) => sk === eventId)

const archive = (outboxName: string, change: Parameters<typeof archived>[1]) =>
  s3.send(
    new PutObjectCommand({
      Bucket: id('Archive'),
      Key: objectKey(outboxName, '2026-11-30T09'),
      Body: packed(archived(randomUUID(), change)),
    }),
  )

async function erase(name: string, flags = '', role = 'Eraser', ask?: () => Promise<string>) {
  await signIn(cloud, role === 'admin' ? undefined : `Shop/${role}`)
  const stack = flags.includes('--stack') ? '' : '--stack Shop'
  const words = `${flags} ${stack} ${ask ? '' : '--yes'} --json --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  const { code, out, error } = await runCli(['erase', name, ...words.split(' ').filter(Boolean)], ask)
  return { code, out, error, ...JSON.parse(out || '{}') }
}

describe('a name without events', () => {
  const uuid = randomUUID()

  it('names the aggregate that may be meant, and erases nothing', async () => {
    const events = [eventOf('OrderLine', uuid), eventOf('crm/Member', '42')]
    await publish(...events)
    await archive(setup.outboxName, { aggregateType: 'VATReturn', aggregateId: '7' })
    for (const [typed, aggregateType, aggregateId] of [
      [` "orderline/${uuid.toUpperCase()}"\r`, 'OrderLine', uuid],
      ['crm/Member/42', 'crm/Member', '42'],
      ['vatreturn/7', 'VATReturn', '7'],
    ])
      expect(await erase(String(typed))).toMatchObject({
        code: 1,
        complete: false,
        nothingFound: true,
        similar: [{ aggregateType, aggregateId }],
      })
    expect(await Promise.all(events.map(hasRow))).toEqual([true, true])
  })

  it('succeeds twice, even if an ID in another case has events', async () => {
    const [lower, upper] = [eventOf('Seat', 'a4'), eventOf('Seat', 'A4')]
    await publish(lower, upper)
    expect(await erase('Seat/a4')).toMatchObject({ code: 0, nothingFound: false })
    expect(await erase('Seat/a4')).toMatchObject({ code: 0, complete: true, nothingFound: true, similar: [] })
    expect(await hasRow(upper)).toBe(true)
  })
})

describe('an event that a consumer has not handled', () => {
  const keys = { partitionKey: 'pk', sortKey: 'sk' }
  const put = (Item: object) => documents.send(new PutCommand({ TableName: tableName, Item }))

  it('fails the erasure, and keeps its row for the next run', async () => {
    const event = eventOf('Account', 'queued')
    await publish(event)
    expect(await erase('Account/queued')).toMatchObject({
      code: 1,
      error: expect.stringMatching(/queue of Ledger.*1 unhandled event.*Nothing was done/s),
    })
    expect(await erase('Account/queued', '--undelivered')).toMatchObject({ code: 1, complete: false })
    expect(await hasRow(event)).toBe(true)

    await put(inboxKey('Ledger', event.eventId, keys))
    expect((await erase('Account/queued')).code).toBe(0)
    expect(await hasRow(event)).toBe(false)
  })

  it("is erased once an ordered consumer's position has passed it", async () => {
    const event = eventOf('Account', 'ignored')
    await publish(event)
    await put({ pk: 'INBOX-ORDER#Ledger#Account#ignored', sk: 'ORDER', obVersion: 3, obIndex: 0, obCount: 1 })
    expect([(await erase('Account/ignored')).code, await hasRow(event)]).toEqual([0, false])
  })

  it('stays beside a paused consumer that may have ignored it, even with --undelivered', async () => {
    const event = eventOf('Card', 'ignored')
    await publish(event)
    expect([(await erase('Card/ignored')).code, await hasRow(event)]).toEqual([1, true])
    const { code, notChecked } = await erase('Card/ignored', '--undelivered')
    expect([code, await hasRow(event)]).toEqual([1, true])
    expect(notChecked).toContainEqual(expect.objectContaining({ place: 'queue of Points' }))
  })

  it('keeps its row if it is published while the question waits', async () => {
    const event = eventOf('Account', 'late')
    const [item] = await writer.batch().add(event).items()
    // Another Region's shard, so that this cloud leaves it.
    const row = { ...item?.Put?.Item, obShard: 'D#eu-north-1#00' }
    await put({ ...row, obStatus: 'DEAD' })
    const { code } = await erase('Account/late', '--undelivered', 'Eraser', async () => {
      await put({ ...row, obStatus: 'PUBLISHED', obPublishedAt: new Date().toISOString() })
      return 'y'
    })
    expect([code, await hasRow(event)]).toEqual([1, true])
  })

  it('keeps its row if it is redriven while the question waits', async () => {
    const event = eventOf('Account', 'redriven')
    await publish(event)
    const QueueUrl = id('Ledger/DeadLetterQueue')
    const MessageBody = JSON.stringify(eventBridgeEvent(event, { source: 'shop' }))
    await queues.send(new SendMessageCommand({ QueueUrl, MessageBody }))
    const { code } = await erase('Account/redriven', '--undelivered', 'Eraser', async () => {
      await queues.send(new PurgeQueueCommand({ QueueUrl }))
      return 'y'
    })
    expect([code, await hasRow(event)]).toEqual([1, true])
  })

  it('is reported as held', async () => {
    const event = eventOf('Account', 'held')
    await publish(event)
    const table = { tableName, keys, ttlAttribute: 'expiresAt', ttlSeconds: 1 }
    const key = heldKey({ consumer: 'Ledger', table }, event, { version: 2, index: 0 })
    await put({ ...key, obHeldEventId: event.eventId, obHeldUntil: Date.now() + 600_000, obHeldBody: '{}' })
    expect(await erase('Account/held', '--undelivered')).toMatchObject({
      code: 1,
      out: expect.stringContaining('1 held event'),
    })
  })

  it('stops the erasure while the queue of a consumer without an inbox has messages', async () => {
    const event = otherEvent.create({ aggregateId: 'queued', data: { text: 'x' } })
    await publish(event)
    expect(await erase('Thing/queued')).toMatchObject({
      code: 1,
      error: expect.stringMatching(/not reached +queue of Mail.*Nothing was done/s),
    })
    expect(await hasRow(event)).toBe(true)
    expect(await erase('Thing/queued', '--undelivered')).toMatchObject({
      code: 1,
      complete: false,
      notChecked: expect.arrayContaining([
        { place: 'queue of Mail', why: expect.stringContaining('no inbox') },
      ]),
    })
    expect(await erase('Thing/queued')).toMatchObject({
      code: 1,
      error: expect.stringContaining('is paused'),
    })
  })

  it('prints a doubt that all aggregates share only once', async () => {
    await signIn(cloud, 'Shop/Eraser')
    const { out } = await runInShop(cloud, ['erase', 'Seat/1', 'Seat/2', '--dry-run'])
    expect(out.match(/^not checked {2}queue of Ledger/gm)).toHaveLength(1)
  })

  it('fails the erasure if the role may not read the inbox, and names the grant', async () => {
    const event = eventOf('Account', 'denied')
    await publish(event)
    await put(inboxKey('Ledger', event.eventId, keys))
    expect(await erase('Account/denied', '', 'WithoutOperate')).toMatchObject({
      code: 1,
      error: expect.stringMatching(/queue of Ledger.*`consumer\.grantOperate\(role\)`.*Nothing was done/s),
    })
    expect(await hasRow(event)).toBe(true)
    expect((await erase('Account/denied')).code).toBe(0)
  })
})

describe('other rules', () => {
  it('names those that get the events among the copies that are left', async () => {
    const { code, otherCopies } = await erase('Seat/none')
    expect(otherCopies.filter(({ place }: { place: string }) => place.includes('rule'))).toEqual([
      { place: 'targets of the rule billing', holds: 'events', expires: expect.stringContaining('invoices') },
    ])
    expect(code).toBe(0)
  })

  async function addLetter(body: object) {
    const QueueUrl = id('Mail/DeadLetterQueue')
    await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(body) }))
    onTestFinished(async () => void (await queues.send(new PurgeQueueCommand({ QueueUrl }))))
  }

  it("keeps a letter that may be another source's, and lets that source's outbox find the consumer", async () => {
    await addLetter(eventBridgeEvent(eventOf('Client', '1')).detail)
    // The role `WithoutRules` learns of the rule from the queue's policy. The local cloud does not show a template's policy.
    const rule = `arn:aws:events:${cloud.region}:${cloud.accountId}:rule/${id('EventBus')}/from-bank`
    const statement = {
      Effect: 'Allow',
      Principal: { Service: 'events.amazonaws.com' },
      Action: 'sqs:SendMessage',
      Resource: '*',
      Condition: { ArnEquals: { 'aws:SourceArn': rule } },
    }
    const Attributes = { Policy: JSON.stringify({ Version: '2012-10-17', Statement: [statement] }) }
    await queues.send(new SetQueueAttributesCommand({ QueueUrl: id('Mail/Queue'), Attributes }))
    for (const [flags, role] of [
      ['', 'Eraser'],
      ['', 'WithoutRules'],
      ['--stack Bank', 'admin'],
    ])
      expect(await erase('Client/1', `--undelivered ${flags}`, role)).toMatchObject({
        code: 1,
        out: expect.stringContaining('its source is unknown'),
      })
  })
})

it("reports this source's events under another outbox name, and leaves them", async () => {
  await archive('Former', { aggregateType: 'Client', aggregateId: '2' })
  await archive('Former', { aggregateType: 'Client', aggregateId: '3', source: 'bank' })
  for (let run = 0; run < 2; run += 1)
    expect(await erase('Client/2', '', 'admin')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/Former\/.*1 event.*move/s),
    })
  expect(await erase('Client/3', '', 'admin')).toMatchObject({
    code: 0,
    otherCopies: expect.arrayContaining([expect.objectContaining({ place: 'archive folder Former/' })]),
  })
  // `grantErase` may not read another outbox's events.
  expect(await erase('Client/2')).toMatchObject({
    code: 0,
    notChecked: expect.arrayContaining([expect.objectContaining({ place: 'archive folder Former/' })]),
  })
})

it("fails if the role may not list the archive bucket's folders", async () => {
  expect(await erase('Seat/none', '--dry-run', 'WithoutListing')).toMatchObject({
    code: 1,
    places: expect.arrayContaining([
      expect.objectContaining({
        place: 'other folders of the archive bucket',
        gaps: [expect.stringContaining('s3:ListBucket')],
      }),
    ]),
  })
})

it('reports a similar name and a cut line under another outbox name', async () => {
  await archive('Former', { aggregateType: 'Client', aggregateId: 'untidy' })
  const Body = gzipSync('not JSON\n{"aggregateType":"Client","aggregateId":"cut-off","det')
  await s3.send(
    new PutObjectCommand({ Bucket: id('Archive'), Key: objectKey('Former', '2026-11-30T09'), Body }),
  )
  const codes: number[] = []
  for (const name of ['untidy\r', 'cut-off', 'unrelated'])
    codes.push((await erase(`Client/${name}`, '', 'admin')).code)
  expect(codes).toEqual([1, 1, 0])
})
