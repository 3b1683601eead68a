import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  DescribeArchiveCommand,
  DescribeReplayCommand,
  EventBridgeClient,
  ListArchivesCommand,
  StartReplayCommand,
} from '@aws-sdk/client-eventbridge'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { awsError, BUS } from '../../../test/support/delivery/event-bridge.js'
import { FakeClock } from '../../../test/support/fake-clock.js'
import { UNATTENDED } from '../../commands/operation.js'
import { runEventBridge } from '../../commands/replay/send.js'
import { eventBridgeArchive } from '../../replay/event-bridge-replay.js'
import { NO_PROGRESS, type ReplayRecord } from '../../replay/replay-plan.js'
import { ReplayRecords } from '../../replay/replay-records.js'

const ARCHIVE = 'arn:aws:events:eu-west-1:111122223333:archive/all'
const RECORD: ReplayRecord = {
  id: 'r1',
  outbox: 'shop',
  by: 'arn:aws:iam::111122223333:user/ada',
  startedAt: '2026-03-01T12:00:00.000Z',
  updatedAt: '2026-03-01T12:00:00.000Z',
  state: 'running',
  run: 'first',
  plan: {
    from: 'event-bridge',
    filters: { since: '2026-03-01T09:00:00.000Z', until: '2026-03-01T11:00:00.000Z' },
    archive: 'all',
    eventBusArn: BUS,
    skipMalformed: false,
  },
  progress: NO_PROGRESS,
  failedEvents: [],
}

/** Mocks EventBridge with these archives for the bus. */
function setUpEventBridge(...archives: readonly string[]) {
  const client = new EventBridgeClient({ region: 'eu-west-1' })
  const stub = mockClient(client)
  stub.on(ListArchivesCommand, { NextToken: undefined }).resolves({
    Archives: archives.slice(0, 1).map((ArchiveName) => ({ ArchiveName })),
    ...(archives.length > 1 ? { NextToken: 'more' } : {}),
  })
  stub.on(ListArchivesCommand, { NextToken: 'more' }).resolves({
    Archives: archives.slice(1).map((ArchiveName) => ({ ArchiveName })),
  })
  stub.on(DescribeArchiveCommand).resolves({
    ArchiveArn: ARCHIVE,
    EventCount: 7,
    SizeBytes: 700,
    CreationTime: new Date(5_000),
    RetentionDays: 2,
  })
  return { client, stub }
}

function setUp(isInterrupted = false, change: Partial<ReplayRecord> = {}) {
  const { client, stub } = setUpEventBridge('all')
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'eu-west-1' }))
  const table = mockClient(documents)
  table.on(UpdateCommand).resolves({})
  const clock = new FakeClock()
  const run = (): Promise<ReplayRecord> =>
    runEventBridge({
      clients: { events: client, settings: { requestHandler: { connectionTimeout: 1 } } },
      records: new ReplayRecords({
        client: documents,
        tableName: 'table',
        keys: { partitionKey: 'pk' },
        outboxName: 'shop',
      }),
      record: { ...RECORD, ...change },
      feedback: { ...UNATTENDED, isInterrupted: () => isInterrupted },
      clock,
    })
  const written = (): unknown[] =>
    table.commandCalls(UpdateCommand).map(({ args }) => args[0].input.ExpressionAttributeValues?.[':record'])
  return { run, stub, clock, written }
}

describe("a replay of EventBridge's archive", () => {
  it('is started with the range and the bus, and polled until it ends', async () => {
    const { run, stub, clock } = setUp()
    stub
      .on(DescribeReplayCommand)
      .rejectsOnce(awsError('ResourceNotFoundException', 400))
      .resolvesOnce({ State: 'STARTING' })
      .resolvesOnce({ State: 'RUNNING', EventLastReplayedTime: new Date('2026-03-01T09:30:00Z') })
      .resolves({ State: 'COMPLETED', EventLastReplayedTime: new Date('2026-03-01T10:30:00Z') })
    stub.on(StartReplayCommand).resolves({})
    const record = await run()
    expect(record).toMatchObject({
      state: 'done',
      isStarted: true,
      progress: { reached: '2026-03-01T10:30:00.000Z' },
    })
    expect(record).not.toHaveProperty('reason')
    expect(stub.commandCalls(StartReplayCommand).map(({ args }) => args[0].input)).toEqual([
      {
        ReplayName: 'outbox-r1',
        EventSourceArn: ARCHIVE,
        EventStartTime: new Date('2026-03-01T09:00:00Z'),
        EventEndTime: new Date('2026-03-01T11:00:00Z'),
        Destination: { Arn: BUS },
      },
    ])
    expect(clock.sleeps).toEqual([2_000, 2_000])
  })

  it('counts as started if the SDK repeated the request after a lost response', async () => {
    const { run, stub } = setUp()
    stub
      .on(DescribeReplayCommand)
      .rejectsOnce(awsError('ResourceNotFoundException', 400))
      .resolves({ State: 'COMPLETED' })
    stub.on(StartReplayCommand).rejects(awsError('ResourceAlreadyExistsException', 400))
    expect(await run()).toMatchObject({ state: 'done', isStarted: true })
  })

  it('is not started again on resume, and keeps running after Ctrl-C', async () => {
    const { run, stub } = setUp(true)
    stub.on(DescribeReplayCommand).resolves({ State: 'RUNNING' })
    expect(await run()).toMatchObject({
      state: 'interrupted',
      reason:
        'EventBridge continues outbox-r1 by itself. To stop it, run `aws events cancel-replay --replay-name outbox-r1`',
    })
    expect(stub.commandCalls(StartReplayCommand)).toHaveLength(0)
  })

  it.each<[string, Partial<ReplayRecord>, string]>([
    [
      'made progress',
      { progress: { ...NO_PROGRESS, reached: '2026-03-01T10:30:00.000Z' } },
      'It reached at least 2026-03-01T10:30:00.000Z',
    ],
    ['was only started', { isStarted: true }, 'It reached an unknown point'],
  ])('is not restarted if it %s and EventBridge has forgotten it', async (_, change, reached) => {
    const { run, stub, written } = setUp(false, change)
    stub.on(DescribeReplayCommand).rejects(awsError('ResourceNotFoundException', 400))
    stub.on(StartReplayCommand).resolves({})
    await expect(run()).rejects.toThrow(
      `EventBridge has forgotten outbox-r1, because it keeps replays for only 90 days. ${reached}`,
    )
    expect(stub.commandCalls(StartReplayCommand)).toHaveLength(0)
    expect(written()).toEqual([expect.objectContaining({ state: 'failed' })])
  })

  it('reports why EventBridge ended it', async () => {
    const { run, stub } = setUp()
    stub.on(DescribeReplayCommand).resolves({ State: 'FAILED', StateReason: 'Internal error' })
    expect(await run()).toMatchObject({
      state: 'failed',
      reason: 'EventBridge ended outbox-r1 as FAILED: Internal error',
    })
  })
})

describe('eventBridgeArchive', () => {
  it('returns the only archive, or the named one', async () => {
    expect(await eventBridgeArchive(setUpEventBridge('all').client, BUS)).toEqual({
      name: 'all',
      arn: ARCHIVE,
      eventCount: 7,
      bytes: 700,
      createdAt: 5_000,
      retention: 2 * 86_400_000,
    })
    expect(await eventBridgeArchive(setUpEventBridge('all', 'some').client, BUS, 'some')).toMatchObject({
      name: 'some',
    })
  })

  it.each([
    [[], undefined, 'EventBridge keeps no archive of'],
    [['all', 'some'], undefined, 'has several archives: choose one of all, some with --archive'],
    [['all', 'some'], 'none', 'has no archive none: it has all, some'],
  ])('fails for the archives %j and the name %s', async (archives, name, message) => {
    await expect(eventBridgeArchive(setUpEventBridge(...archives).client, BUS, name)).rejects.toThrow(message)
  })
})
