import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatchGetItemCommand } from '@aws-sdk/client-dynamodb'
import { DescribeEventBusCommand, EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished, vi } from 'vitest'
import { NOTICE_KIND, NOTICE_VERSION } from '../../../../lib/dead-letter/notice.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { found } from '../../../../test/support/delivery/rows.js'
import * as findOutbox from '../../../commands/shared/aws/find-outbox.js'

const TIME = '2026-03-01T12:00:00.000Z'
const FLAGS = ['--stack', 'Shop', '--region', 'us-east-1']
const OUTBOX = {
  name: 'outbox',
  stack: 'Shop',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'obExpiresAt',
  eventBusArn: 'bus',
  deadLetterQueueUrl: 'https://sqs.invalid/1/dead',
  environment: {},
}

const METADATA = {
  eventType: 'Placed',
  schemaVersion: 1,
  aggregateType: 'Order',
  aggregateId: '1',
  eventIndex: 0,
  eventCount: 1,
  occurredAt: TIME,
  correlationId: 'c1',
}

const detailOf = (eventId: string, metadata: object = {}): object => ({
  metadata: { eventId, ...METADATA, ...metadata },
  data: { text: 'secret of Zoë' },
})

async function fileWith(content: string | Buffer): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-orphans-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'detail.json'), content)
  return join(folder, 'detail.json')
}

function noticeOf(eventId: string, event: object = {}, diedAt: string = TIME): object {
  return {
    notice: NOTICE_KIND,
    version: NOTICE_VERSION,
    diedAt: `${diedAt}#0badcafe`,
    row: { table: 'table', partitionKey: 'OUTBOX#Order#1', sortKey: eventId },
    event: { eventId, source: 'shop', detailType: 'Placed', time: TIME, detail: detailOf(eventId), ...event },
  }
}

/** A dead-letter queue with these messages. Only the event `has-row` is still in the table. */
function setUp(...messages: readonly object[]) {
  const [sqs, bus, table] = [
    mockClient(SQSClient),
    mockClient(EventBridgeClient),
    mockClient(DynamoDBDocumentClient),
  ]
  const finding = vi.spyOn(findOutbox, 'findOutbox').mockResolvedValue(OUTBOX)
  onTestFinished(() => {
    finding.mockRestore()
    for (const mock of [sqs, bus, table]) mock.restore()
  })
  const queue = new Map(messages.map((message, id) => [String(id), JSON.stringify(message)]))
  const hidden = new Set<string>()
  sqs.on(ReceiveMessageCommand).callsFake(() => {
    const visible = [...queue].filter(([id]) => !hidden.has(id))
    for (const [id] of visible) hidden.add(id)
    return { Messages: visible.map(([id, Body]) => ({ MessageId: id, ReceiptHandle: id, Body })) }
  })
  sqs
    .on(GetQueueAttributesCommand)
    .callsFake(() => ({ Attributes: { ApproximateNumberOfMessages: queue.size } }))
  sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(() => hidden.clear())
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }: { Entries: { ReceiptHandle: string }[] }) => ({
    Successful: Entries.filter(({ ReceiptHandle }) => queue.delete(ReceiptHandle)),
  }))
  table.on(BatchGetItemCommand).resolves(found('table', [{ pk: 'OUTBOX#Order#1', sk: 'has-row' }]))
  bus.on(PutEventsCommand).resolves({ Entries: [{ EventId: 'accepted' }] })
  const sent = () => bus.commandCalls(PutEventsCommand).flatMap(({ args }) => args[0].input.Entries)
  return { queue, sqs, bus, sent }
}

const orphans = (...args: readonly string[]) => runCli(['orphans', ...args, ...FLAGS])

it('lists only notices without a row, and prints a payload only on request', async () => {
  const { queue } = setUp(noticeOf('e1'), noticeOf('has-row'), { something: 'else' })
  const { out } = await orphans('list', '--json')
  expect(JSON.parse(out)).toMatchObject({ events: [{ eventId: 'e1', diedAt: TIME }], complete: true })
  expect(out).not.toContain('secret')
  expect(JSON.parse((await orphans('show', 'e1')).out)).toEqual(detailOf('e1'))
  expect(queue.size).toBe(3)
})

it('sends the newest notice of an event once, and deletes all its notices', async () => {
  const older = noticeOf('e1', { detail: 'broken' }, '2026-03-01T11:00:00.000Z')
  const { queue, sent } = setUp(older, noticeOf('e1'), older, noticeOf('e2'))
  expect(await orphans('send', 'e1', '--yes')).toMatchObject({ code: 0, out: '1 sent, 0 failed\n' })
  expect(sent()).toEqual([
    {
      EventBusName: 'bus',
      Source: 'shop',
      DetailType: 'Placed',
      Time: new Date(TIME),
      Detail: JSON.stringify(detailOf('e1')),
    },
  ])
  expect([...queue.keys()]).toEqual(['3'])
})

it('keeps the notice when EventBridge refuses the event or the bus is gone', async () => {
  const { queue, bus } = setUp(noticeOf('e1'))
  bus.on(PutEventsCommand).resolves({ Entries: [{ ErrorCode: 'InternalFailure' }] })
  expect(await orphans('send', 'e1', '--yes')).toMatchObject({
    code: 1,
    out: 'failed  e1  InternalFailure\n0 sent, 1 failed\n',
  })
  bus.on(DescribeEventBusCommand).rejects({ name: 'ResourceNotFoundException' })
  expect((await orphans('send', 'e1', '--yes')).out).toContain('ResourceNotFoundException')
  expect(queue.size).toBe(1)
})

it('reports an event as sent when its notice cannot be deleted', async () => {
  setUp(noticeOf('e1')).sqs.on(DeleteMessageBatchCommand).resolves({})
  expect(await orphans('send', 'e1', '--yes')).toEqual({
    code: 1,
    out: '1 sent, 0 failed\n',
    error: expect.stringContaining('outbox orphans drop'),
  })
})

it.each([['broken'], [undefined]])('needs a corrected detail when the notice has %s', async (detail) => {
  const { sent } = setUp(noticeOf('e1', { detail }))
  expect((await orphans('send', 'e1', '--yes')).error).toContain('--detail <file>')
  for (const [eventId, code] of [
    ['another', 1],
    ['e1', 0],
  ] as const) {
    const file = await fileWith(JSON.stringify(detailOf(eventId)))
    expect(await orphans('send', 'e1', '--yes', '--detail', file)).toMatchObject({ code })
  }
  expect(sent()).toMatchObject([{ Detail: JSON.stringify(detailOf('e1')) }])
})

const SAVED = JSON.stringify(detailOf('e1'), undefined, 2).replaceAll('\n', '\r\n')

it('sends a detail that was saved with a BOM and CRLF', async () => {
  const content = `\ufeff${SAVED}\r\n\r\n`
  const { sent } = setUp(noticeOf('e1', { detail: 'broken' }))
  expect(await orphans('send', 'e1', '--yes', '--detail', await fileWith(content))).toMatchObject({ code: 0 })
  expect(sent()).toMatchObject([{ Detail: SAVED }])
})

it.each([
  ['is in Windows-1252', Buffer.from(SAVED, 'latin1'), 'save it as UTF-8'],
  [
    'is in UTF-16, as from PowerShell 5',
    Buffer.from(`\ufeff${SAVED}`, 'utf16le'),
    'Set-Content -Encoding utf8',
  ],
  ['is in UTF-16 without a BOM', Buffer.from(SAVED, 'utf16le'), 'UTF-8'],
  ['has curly quotes', SAVED.replace('"Order"', '“Order”'), 'is not valid JSON'],
  ['has a trailing comma', SAVED.replace('"c1"', '"c1",'), 'is not valid JSON'],
  ['is too large', SAVED.padEnd(4_000_001), 'is over the limit of 4 MB for --detail'],
  ['is cut short', SAVED.slice(0, -1), 'is not valid JSON'],
  ['has incomplete metadata', '{"metadata":{"eventId":"e1"},"data":{}}', '`metadata.eventType`'],
  ['has a quoted number', JSON.stringify(detailOf('e1', { schemaVersion: '1' })), '`metadata.schemaVersion`'],
  ['has another type', JSON.stringify(detailOf('e1', { eventType: 'Paid' })), '`metadata.eventType` Placed'],
  ['has no data', JSON.stringify({ ...detailOf('e1'), data: undefined }), 'with `metadata` and `data`'],
])('sends nothing and keeps the notice when the file %s', async (_, content, message) => {
  const { queue, sent } = setUp(noticeOf('e1'))
  const file = await fileWith(content)
  const { code, error } = await orphans('send', 'e1', '--yes', '--detail', file)
  expect([code, queue.size, sent()]).toEqual([1, 1, []])
  expect(error).toContain(file)
  expect(error).toContain(message)
  expect(error).not.toContain('secret')
})

it('keeps a notice whose own detail no consumer could read', async () => {
  const { queue, sent } = setUp(noticeOf('e1', { detail: detailOf('e1', { occurredAt: undefined }) }))
  expect((await orphans('send', 'e1', '--yes')).error).toMatch(/`metadata.occurredAt`.*--detail <file>/)
  expect([queue.size, sent()]).toEqual([1, []])
})

it.each(['send', 'drop'])('%s changes nothing without consent, or when a row exists', async (action) => {
  const { queue, sent } = setUp(noticeOf('e1'), noticeOf('has-row'))
  expect(await orphans(action, 'e1')).toMatchObject({ code: 1 })
  expect(await orphans(action, 'e1', '--dry-run')).toMatchObject({ code: 0 })
  expect((await orphans(action, 'e1', 'has-row', '--yes')).error).toContain('no orphaned notice for has-row')
  expect([queue.size, sent()]).toEqual([2, []])
})

it('reports which orphans were dropped when a notice cannot be deleted', async () => {
  const { sqs } = setUp(noticeOf('e1'), noticeOf('e2'))
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => ({ Successful: Entries.slice(0, 1) }))
  const { code, out } = await orphans('drop', 'e1', 'e2', '--yes', '--json')
  expect(code).toBe(1)
  expect(JSON.parse(out)).toMatchObject({
    dropped: ['e1'],
    failed: [{ eventId: 'e2', errorCode: 'NoticeLeft' }],
    noticesError: '1 notice stayed in the queue',
  })
})

it('reports that nothing was dropped when the queue refuses to delete', async () => {
  setUp(noticeOf('e1')).sqs.on(DeleteMessageBatchCommand).rejects({ name: 'AccessDenied' })
  const { code, out } = await orphans('drop', 'e1', '--yes', '--json')
  expect(code).toBe(1)
  expect(JSON.parse(out)).toMatchObject({ dropped: [], noticesError: expect.stringContaining('permission') })
})
