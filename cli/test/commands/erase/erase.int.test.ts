import { randomUUID } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { Duration, Stack } from 'aws-cdk-lib'
import { Key } from 'aws-cdk-lib/aws-kms'
import { defineConsumer, defineEvent, Outbox } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { z } from 'zod'
import { S3Archive } from '../../../../lib/archive/s3-archive.js'
import { keptKey, keptLetter, keptText } from '../../../../lib/dead-letter/kept-letter.js'
import { newFence } from '../../../../lib/store/row.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { archived } from '../../../../test/support/archive/objects.js'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../../test/support/cloud/rows.js'
import { shellCommands } from '../../../../test/support/docs/shell.js'
import { browseQueue } from '../../../commands/shared/aws/browse-queue.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import { QueueReader } from '../../../commands/shared/aws/queue-reader.js'
import { addFunction, otherEvent, signIn } from '../set-up.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()

const moved = defineEvent('Moved', {
  aggregateType: 'Customer',
  version: 1,
  schema: z.object({ address: z.string() }),
})
const movedEvent = (aggregateId: string, availableAt?: Date) =>
  moved.create({ aggregateId, data: { address: `<home of ${aggregateId}>` }, availableAt })

const setup = await setUpCliCloud(
  { archive: true, eventArchive: { retention: Duration.days(3) } },
  (shop, outbox) => {
    const ops = new Stack(shop.node.root, 'Ops')
    const mail = outbox.addConsumer(
      defineConsumer('Mail', { events: [otherEvent], effects: 'transaction' }),
      {
        handler: addFunction(shop, 'Handler'),
        fifo: true,
        inbox: { table: outbox.table },
        encryptionKey: new Key(shop, 'Key'),
      },
    )
    const [eraser, operator] = [addFunction(ops, 'Eraser'), addFunction(ops, 'Operator')]
    outbox.grantErase(eraser)
    mail.grantErase(eraser)
    outbox.grantErase(addFunction(ops, 'OutboxOnly'))
    outbox.grantOperate(operator)
    outbox.grantDrop(operator)
    mail.grantOperate(operator)
  },
)
const { cloud, queues, documents, tableName } = setup
const s3 = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
const admin = awsClients({
  region: cloud.region,
  endpointUrl: cloud.endpoint,
  credentials: cloud.clientConfig.credentials,
})
const id = (path: string): string => cloud.physicalId(`Shop/Outbox/${path}`)
const writer = new Outbox({ tableName, source: 'shop', client: documents })
afterAll(() => {
  s3.destroy()
  admin.close()
})

async function outbox(command: string, role = 'Eraser', answer?: string) {
  await signIn(cloud, `Ops/${role}`)
  const args = [...command.split(' '), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const ran = await runCli(args, answer === undefined ? undefined : async () => answer)
  expect(ran.out + ran.error).not.toContain('home of')
  return ran
}

async function addDeadLetter(event: object, MessageGroupId: string) {
  const message = { MessageBody: JSON.stringify(event), MessageGroupId, MessageDeduplicationId: randomUUID() }
  await queues.send(new SendMessageCommand({ QueueUrl: id('Mail/DeadLetterQueue'), ...message }))
}

/** Puts events of the customer into every place. */
async function addCustomer(aggregateId: string, queued: number) {
  await writer.transact((tx) =>
    tx.publish(movedEvent(aggregateId), movedEvent(aggregateId, new Date(Date.now() + 3_600_000))),
  )
  const [item] = await writer.batch().add(movedEvent(aggregateId)).items()
  await writer.transact((tx) =>
    tx.put({ Item: { ...item?.Put?.Item, obDetail: `<home of ${aggregateId}>` } }),
  )
  for (let count = 0; count < queued; count += 1)
    await addDeadLetter(eventBridgeEvent(movedEvent(aggregateId), { source: 'shop' }), aggregateId)
  const Body = JSON.stringify(eventBridgeEvent(movedEvent(aggregateId)).detail)
  const kept = keptLetter({ MessageId: randomUUID(), Body, Attributes: { SentTimestamp: '1000' } })
  await s3.send(
    new PutObjectCommand({ Bucket: id('Mail/DeadLetterBucket'), Key: keptKey(kept), Body: keptText(kept) }),
  )
}

beforeAll(async () => {
  // SQS shows only ten messages of a FIFO group at a time.
  await addCustomer('42', 12)
  await addCustomer('420', 1)
  const lines = ['420', '42', '420'].map((aggregateId) => {
    const { eventId, data } = movedEvent(aggregateId)
    const detail = JSON.stringify({ metadata: {}, data })
    return `${JSON.stringify(archived(eventId, { aggregateType: 'Customer', aggregateId, detail }))}\n`
  })
  const place = { bucketName: id('Archive'), bucketOwner: cloud.accountId, outboxName: setup.outboxName }
  await new S3Archive({ client: s3, ...place }).write('2026-11-30T09', Buffer.from(lines.join('')))
  await untilSettled(cloud, async () =>
    (await readRows(setup)).every(({ obShard }) => /^[ADS]#/.test(String(obShard))),
  )
})

async function readBucket(Bucket: string): Promise<string[]> {
  const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket }))
  const texts: string[] = []
  for (const { Key = '' } of Contents) {
    const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key }))
    const bytes = Buffer.from((await Body?.transformToByteArray()) ?? [])
    texts.push(...(Key.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString().split('\n'))
  }
  return texts
}

async function readQueue(url: string): Promise<string[]> {
  const texts: string[] = []
  const visit = ({ Body = '' }) => {
    texts.push(Body)
    return 'putBack' as const
  }
  await browseQueue(admin, { url, maxMessages: 100, clock: systemClock, visit, isDone: () => false })
  return texts
}

const QUEUES = [
  'DeadLetterQueue',
  'RedriveQueue',
  'RelayFailureQueue',
  'Mail/Queue',
  'Mail/DeadLetterQueue',
  'Mail/UndeliveredQueue',
]

/** Reads every store without the command's help. Returns, for each customer, the stores that have the address. */
async function copiesOf(...customers: string[]): Promise<Record<string, number>[]> {
  const items = async (table: string) =>
    (await readRows({ documents, tableName: table })).map((row) => JSON.stringify(row))
  const reads: [string, Promise<string[]> | readonly string[]][] = [
    ['Table', items(tableName)],
    ...['Archive', 'Mail/DeadLetterBucket'].map((path): [string, Promise<string[]>] => [
      path,
      readBucket(id(path)),
    ]),
    ...QUEUES.map((path): [string, Promise<string[]>] => [path, readQueue(id(path))]),
    ['logs', ['Relay', 'Sweeper', 'Redrive'].flatMap((path) => cloud.logLines(`Shop/Outbox/${path}`))],
  ]
  const stores = await Promise.all(reads.map(async ([name, texts]) => ({ name, texts: await texts })))
  return customers.map((customer) =>
    Object.fromEntries(
      stores
        .map(({ name, texts }) => [
          name,
          texts.filter((text) => text.includes(`<home of ${customer}>`)).length,
        ])
        .filter(([, count]) => count !== 0),
    ),
  )
}

const EVERYWHERE = {
  Table: 3,
  DeadLetterQueue: 1,
  'Mail/DeadLetterQueue': 1,
  'Mail/DeadLetterBucket': 1,
  Archive: 2,
}
const UNTOUCHED = [{ ...EVERYWHERE, 'Mail/DeadLetterQueue': 10, Archive: 1 }, EVERYWHERE]
const [preview = '', erase = ''] = shellCommands('docs/personal-data.md').map(({ command }) =>
  command.replace(/^npx outbox /, ''),
)

it('erases nothing in a dry run, without confirmation, or while events are undelivered', async () => {
  const { out } = await outbox(preview)
  expect(out).toMatch(/^table +3 +1 dead event, 1 scheduled event$/m)
  expect(out).toMatch(/^consumer Mail +11 +11 dead letters$/m)
  expect(await outbox(`${erase} --yes`)).toMatchObject({
    code: 1,
    error: expect.stringContaining('use --undelivered'),
  })
  expect(await outbox(`${erase} --undelivered`, 'Eraser', 'n')).toMatchObject({ code: 1, out: '' })
  expect(await copiesOf('42', '420')).toEqual(UNTOUCHED)
})

it('follows docs/personal-data.md with only `grantErase`, and leaves the text in no store', async () => {
  const { code, out } = await outbox(`${erase} --undelivered`, 'Eraser', 'y')
  expect(out.split('\n').map((line) => line.replace(/ +/g, ' '))).toEqual(
    expect.arrayContaining([
      'table 3',
      'dead-letter queue 1',
      'consumer Mail 13',
      'archive 1',
      expect.stringMatching(/^EventBridge archive \S+ events within 3 days$/),
      'queue of Mail events when handled; a failed event becomes a dead letter, so erase again in 14 days',
      'buckets of a former archive or consumer events when you delete them',
      'inbox of Mail IDs within 35 days, plus a few days for TTL',
      'Erased the events of Customer/42.',
    ]),
  )
  expect(code).toBe(0)
  expect(await copiesOf('42', '420')).toEqual([{}, EVERYWHERE])
})

it("reports an incomplete erasure while someone else holds a dead letter, or a consumer's grant is missing", async () => {
  const url = id('Mail/DeadLetterQueue')
  const other = new QueueReader(admin, { url, visibility: 60, clock: systemClock })
  await other.next()
  const hidden = await outbox(`${erase} --yes --undelivered`)
  const refused = await outbox('erase Customer/unrelated --stack Shop --yes')
  await other.release()
  expect(hidden).toMatchObject({
    code: 1,
    out: expect.stringContaining('not reached  consumer Mail: did not see about 1 message'),
  })
  // The hidden letter could be anyone's.
  expect(refused).toEqual({
    code: 1,
    out: '',
    error: expect.stringMatching(/redrive or drop.*Nothing was done/s),
  })

  const { code, out } = await outbox(`${erase} --yes --undelivered --json`, 'OutboxOnly')
  expect({ code, ...JSON.parse(out) }).toMatchObject({
    code: 1,
    complete: false,
    places: expect.arrayContaining([
      { place: 'consumer Mail', events: 0, gaps: [expect.stringContaining('consumer.grantErase(role)')] },
    ]),
  })
})

it.each([
  ['is due for the archive', 'PUBLISHED', 'A'],
  ['still needs its notice', 'DEAD', 'N'],
])('keeps a row that %s, because the sweeper may be copying it', async (_, obStatus, owner) => {
  const [item] = await writer.batch().add(movedEvent(owner)).items()
  const put = (dueIn: number, state: object = {}) => {
    // Another Region's shard, so that this cloud's sweeper leaves it.
    const place = { obStatus, obShard: `${owner}#eu-north-1#00`, obDue: newFence(Date.now() + dueIn) }
    const Item = { ...item?.Put?.Item, ...place, ...state }
    return documents.send(new PutCommand({ TableName: tableName, Item }))
  }
  const command = `erase Customer/${owner} --stack Shop --undelivered --yes`
  await put(60_000)
  expect(await outbox(`${command} --dry-run`)).toMatchObject({
    code: 1,
    out: expect.stringContaining('may be copying'),
  })
  expect(await outbox(command)).toMatchObject({ code: 1, out: expect.stringContaining('may be copying') })
  expect(await copiesOf(owner)).toEqual([{ Table: 1 }])

  await put(3_600_000, owner === 'N' ? { obShard: 'D#eu-north-1#00' } : {})
  expect(await outbox(command)).toMatchObject({ code: 0, out: expect.stringMatching(/^table +1$/m) })
})

it("leaves dead letters that only look like the aggregate's", async () => {
  const slashed = defineEvent('Moved', {
    aggregateType: 'Customer/eu',
    version: 1,
    schema: z.object({ address: z.string() }),
  })
  const data = { address: '<home of eu/7>' }
  await addDeadLetter(
    eventBridgeEvent(slashed.create({ aggregateId: '7', data }), { source: 'shop' }),
    'slashed',
  )
  await addDeadLetter(eventBridgeEvent(movedEvent('eu/7'), { source: 'bank' }), 'foreign')
  const { code, out } = await outbox('erase Customer/eu/7 --stack Shop --undelivered --yes')
  expect({ code, out }).toEqual({ code: 1, out: expect.stringContaining('its source is bank') })
  expect(await copiesOf('eu/7')).toEqual([{ 'Mail/DeadLetterQueue': 2 }])
})

it("cannot erase rows or archived events with an operator's grants", async () => {
  const { code } = await outbox('erase Customer/420 --stack Shop --undelivered --yes', 'Operator')
  expect(code).toBe(1)
  expect(await copiesOf('420')).toMatchObject([{ Table: 3, Archive: 2 }])
})
