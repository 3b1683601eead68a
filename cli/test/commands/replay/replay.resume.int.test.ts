import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { DeleteCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { AwsError } from 'serverless-outbox/local'
import { uuidv7 } from 'uuidv7'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Clock } from '../../../../lib/util/clock.js'
import { runReplay as replay } from '../../../commands/replay/command.js'
import type { ReplayOptions } from '../../../commands/replay/options.js'
import { NO_PROGRESS } from '../../../replay/replay-plan.js'
import { EVENTS_PER_CHECKPOINT } from '../../../replay/replay-run.js'
import { archivedThing, setUpReplayCloud } from './set-up.js'

const {
  cloud,
  folder,
  documents,
  tableName,
  bucket,
  publish,
  putArchiveObject,
  replayed,
  replayedIds,
  handled,
  runReplay,
  recordKey,
  recordOf,
  denyAfterFirstCall,
} = await setUpReplayCloud()

interface CliProcess {
  readonly child: ChildProcess
  readonly ended: Promise<{ readonly code: number | null; readonly out: string; readonly error: string }>
}

/** Starts the CLI in a separate process that the test can interrupt or kill. */
function startCliProcess(args: readonly string[]): CliProcess {
  const child = spawn(process.execPath, ['--import', 'tsx', 'bin/outbox.ts', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, NODE_NO_WARNINGS: '1', DYNAMODB_ENDPOINT: '' },
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [out, error] = [text(child.stdout), text(child.stderr)]
  return {
    child,
    ended: once(child, 'close').then(async ([code]) => ({ code, out: await out, error: await error })),
  }
}

describe('a replay that stops early', () => {
  async function archiveEvents(hour: string, aggregateId: string, count: number): Promise<string[]> {
    const events = Array.from({ length: count }, (_, index) =>
      archivedThing(`${aggregateId}-${index}`, aggregateId, `${hour}:00:00.000Z`),
    )
    await putArchiveObject(hour, '1', ...events)
    return events.map(({ eventId }) => eventId)
  }

  /** Runs a replay in its own process, and sends the signal once `after` events are on the bus. */
  async function replayUntilSignal(signal: NodeJS.Signals, hour: string, aggregateId: string, after: number) {
    const args = [
      '--local',
      folder,
      '--since',
      `${hour}:00Z`,
      '--until',
      `${hour}:59Z`,
      '--rate',
      '20',
      '--include-old',
      '--yes',
    ]
    const { child, ended } = startCliProcess(['replay', ...args])
    const stop = cloud.listen({
      onEvent: () => {
        if (replayedIds(aggregateId).length >= after) child.kill(signal)
      },
    })
    onTestFinished(stop)
    return ended
  }

  it('saves its position on Ctrl-C, and resumes with the printed command without a loss or a duplicate', async () => {
    const all = await archiveEvents('2026-11-05T09', 'interrupted', 60)
    const ran = await replayUntilSignal('SIGINT', '2026-11-05T09', 'interrupted', 15)
    expect(ran.code).toBe(1)
    const [, id = ''] = /outbox replay --resume (\S+) --include-old --local/.exec(ran.error) ?? []
    const sentBefore = replayedIds('interrupted').length
    expect(sentBefore).toBeLessThan(60)
    expect(await recordOf(id)).toMatchObject({ state: 'interrupted', progress: { sent: sentBefore } })

    expect(await runReplay({ resume: id, includeOld: undefined })).toMatchObject({
      code: 1,
      error: expect.stringContaining('add --include-old'),
    })
    const resumed = await runReplay({ resume: id, rate: 1_000 })
    expect(JSON.parse(resumed.out)).toMatchObject({
      id,
      state: 'done',
      sent: 60,
      resumedBy: expect.stringMatching(/^arn:aws:/),
    })
    expect(replayedIds('interrupted')).toEqual(all)
    const again = await runReplay({ resume: id })
    expect(again.error).toContain(`Replay ${id} finished at`)
  })

  it('can resume after a kill once its record is stale, and repeats only the events after the last checkpoint', async () => {
    const all = await archiveEvents('2026-11-06T09', 'killed', 60)
    const ran = await replayUntilSignal('SIGKILL', '2026-11-06T09', 'killed', 15)
    expect(ran.code).not.toBe(0)
    const history = JSON.parse((await runReplay({ history: true })).out)
    const { id, state, sent } = history.replays[0]
    expect(state).toBe('running')
    const refused = await runReplay({ resume: id })
    expect(refused.error).toMatch(new RegExp(`Replay ${id} is running: .* resume in \\d+ s`))

    await documents.send(
      new UpdateCommand({
        TableName: tableName,
        Key: recordKey(id),
        UpdateExpression: 'SET outboxReplay.updatedAt = :then',
        ExpressionAttributeValues: { ':then': '2026-11-01T00:00:00.000Z' },
      }),
    )
    const sentBefore = replayedIds('killed').length
    expect(await runReplay({ resume: id, rate: 1_000 })).toMatchObject({ code: 0 })
    expect([...new Set(replayedIds('killed'))]).toEqual(all)
    const repeated = replayedIds('killed').length - all.length
    expect(repeated).toBe(sentBefore - sent)
    expect(repeated).toBeLessThanOrEqual(EVENTS_PER_CHECKPOINT)
  })

  it('names a missing permission, skips no event, and resumes once it is granted', async () => {
    const all = await archiveEvents('2026-11-07T09', 'denied', 25)
    const stop = denyAfterFirstCall()
    const ran = await runReplay({ since: '2026-11-07T09:00:00.000Z', until: '2026-11-07T09:59:00.000Z' })
    stop()
    const { id, ...result } = JSON.parse(ran.out)
    expect(result).toMatchObject({ state: 'failed', sent: 10, failed: 0 })
    expect(ran.error).toContain('AccessDeniedException: You may not events:PutEvents')
    expect(await runReplay({ resume: id, yes: true })).toMatchObject({ code: 0 })
    expect(replayedIds('denied')).toEqual(all)
  })

  it('skips and names a denied event when resumed with --skip-denied', async () => {
    const all = await archiveEvents('2026-11-09T09', 'not-allowed', 12)
    const stop = cloud.intercept((call, next) => {
      if (call.operation === 'PutEvents' && JSON.stringify(call.input).includes('not-allowed-4'))
        throw new AwsError('AccessDeniedException', 'You may not events:PutEvents')
      return next()
    })
    onTestFinished(stop)
    const range = { since: '2026-11-09T09:00:00.000Z', until: '2026-11-09T09:59:00.000Z' }
    const ran = await runReplay(range)
    expect(ran.error).toContain('Use --skip-denied to skip such events')
    const { id } = JSON.parse(ran.out)
    const passed = await runReplay({ resume: id, skipDenied: true })
    expect(passed.code).toBe(0)
    expect(JSON.parse(passed.out)).toMatchObject({
      state: 'done',
      sent: 11,
      denied: 1,
      failed: 0,
      failedEvents: [{ eventId: 'not-allowed-4', errorCode: 'AccessDeniedException' }],
    })
    expect(passed.error).toContain('denied  not-allowed-4')
    expect(replayedIds('not-allowed')).toEqual(all.filter((eventId) => eventId !== 'not-allowed-4'))
  })

  it('saves its position when its terminal is closed', async () => {
    const all = await archiveEvents('2026-11-12T09', 'hung-up', 40)
    const stop = cloud.listen({
      onEvent: () => {
        if (replayedIds('hung-up').length >= 10) process.emit('SIGHUP')
      },
    })
    onTestFinished(stop)
    const range = { since: '2026-11-12T09:00:00.000Z', until: '2026-11-12T09:59:00.000Z' }
    const ran = await runReplay({ ...range, rate: 20 })
    stop()
    const { id, state, sent } = JSON.parse(ran.out)
    expect({ state, sent }).toEqual({ state: 'interrupted', sent: replayedIds('hung-up').length })
    expect(sent).toBeLessThan(40)
    expect(await recordOf(id)).toMatchObject({ state, progress: { sent } })
    expect(await runReplay({ resume: id, rate: 1_000 })).toMatchObject({ code: 0 })
    expect(replayedIds('hung-up')).toEqual(all)
  })

  it('reports an object that it may not read, and resumes once it may', async () => {
    const all = await archiveEvents('2026-11-08T09', 'unread', 2)
    const stop = cloud.intercept((call, next) => {
      if (call.operation === 'GetObject') throw new AwsError('AccessDenied', 'Access Denied', 403)
      return next()
    })
    onTestFinished(stop)
    const ran = await runReplay({ since: '2026-11-08T09:00:00.000Z', until: '2026-11-08T09:59:00.000Z' })
    stop()
    expect(ran.code).toBe(1)
    expect(ran.error).toContain(`You are not allowed to read the archive in bucket ${bucket}`)
    const [, id = ''] =
      /Resume with: outbox replay --resume (\S+) --include-old --local/.exec(ran.error) ?? []
    expect(await recordOf(id)).toMatchObject({
      state: 'failed',
      reason: 'AccessDenied',
      progress: { sent: 0 },
    })
    expect(await runReplay({ resume: id })).toMatchObject({ code: 0 })
    expect(replayedIds('unread')).toEqual(all)
  })

  it('reports in one line that it may not list the archive', async () => {
    const stop = cloud.intercept((call, next) => {
      if (call.service === 's3') throw new AwsError('AccessDenied', 'Access Denied', 403)
      return next()
    })
    onTestFinished(stop)
    const ran = await runReplay({ since: '2026-11-07T09:00:00.000Z' })
    expect(ran.error).toBe(
      `You are not allowed to read the archive in bucket ${bucket}. Your role needs s3:ListBucket on the bucket and s3:GetObject on its objects`,
    )
  })
})

describe('replay --history', () => {
  it('lists the replays, reports an edited record, and says when there are more', async () => {
    await runReplay({ since: '2026-01-01T00:00:00.000Z', until: '2026-01-02T00:00:00.000Z' })
    const edited = uuidv7()
    await documents.send(
      new PutCommand({ TableName: tableName, Item: { ...recordKey(edited), outboxReplay: { id: edited } } }),
    )
    onTestFinished(async () => {
      await documents.send(new DeleteCommand({ TableName: tableName, Key: recordKey(edited) }))
    })
    const listed = await runReplay({ history: true, limit: 2, json: undefined })
    expect(listed.code).toBe(0)
    expect(listed.out.split('\n')).toHaveLength(2)
    expect(listed.error).toBe(
      `unreadable  ${edited}: its record was edited and is no longer valid\nOnly the latest 2 are shown. Use --limit <n> to see more`,
    )
    const all = JSON.parse((await runReplay({ history: true })).out)
    expect(all).toMatchObject({ unreadable: [edited], hasMore: false })
    expect(all.replays.length).toBeGreaterThan(1)
  })
})

describe("a replay of EventBridge's archive", () => {
  it('is started, followed to its end and recorded, and its events carry its name', async () => {
    const events = await publish('event-bridge', 2)
    // EventBridge takes up to ten minutes to archive an event.
    await cloud.clock.advance('11m')
    const clock: Clock = { now: cloud.clock.now, sleep: (duration) => cloud.clock.advance(`${duration}ms`) }
    const ran = await runReplay({ from: 'event-bridge', since: events[0]?.occurredAt }, (options, terminal) =>
      replay(options, terminal, clock),
    )
    const { id, ...result } = JSON.parse(ran.out)
    expect(result).toMatchObject({ state: 'done', from: 'event-bridge', sent: null })
    expect(ran.error).toContain('can arrive out of order')
    const sent = replayed('event-bridge')
    expect(replayedIds('event-bridge').sort()).toEqual(events.map(({ eventId }) => eventId).sort())
    for (const { envelope } of sent)
      expect(envelope).toMatchObject({ 'replay-name': `outbox-${id}`, resources: [] })
    expect(handled('Plain', 'event-bridge').every(({ isReplay }) => !isReplay)).toBe(true)
    expect(handled('Replaying', 'event-bridge').filter(({ isReplay }) => isReplay)).toHaveLength(2)
  })

  it('is not restarted by --resume after EventBridge has forgotten it', async () => {
    const [event] = await publish('forgotten', 1)
    const clock: Clock = { now: cloud.clock.now, sleep: (duration) => cloud.clock.advance(`${duration}ms`) }
    const run = (options: ReplayOptions) =>
      runReplay(options, (all, terminal) => replay(all, terminal, clock))
    await cloud.clock.advance('11m')
    const record = await recordOf(
      JSON.parse((await run({ from: 'event-bridge', since: event?.occurredAt })).out).id,
    )
    // EventBridge knows no replay with this ID. It was interrupted before it reported any progress.
    const id = uuidv7()
    const outboxReplay = { ...record, id, state: 'interrupted', progress: NO_PROGRESS }
    await documents.send(new PutCommand({ TableName: tableName, Item: { ...recordKey(id), outboxReplay } }))
    for (const _ of ['first', 'second'])
      expect(await run({ resume: id })).toMatchObject({
        code: 1,
        error: expect.stringContaining('EventBridge has forgotten'),
      })
    expect(replayed('forgotten')).toHaveLength(1)
  })

  it('is recorded as started even if its progress can never be read', async () => {
    const [event] = await publish('unwatched', 1)
    await cloud.clock.advance('11m')
    const started = () => cloud.calls({ service: 'events', operation: 'StartReplay' }).length
    const before = started()
    onTestFinished(
      cloud.intercept((call, next) => {
        if (call.operation !== 'DescribeReplay' || started() === before) return next()
        throw new AwsError('AccessDeniedException', 'No.', 400)
      }),
    )
    const clock: Clock = { now: cloud.clock.now, sleep: async () => undefined }
    const options = { from: 'event-bridge', since: event?.occurredAt } as const
    const ran = await runReplay(options, (all, terminal) => replay(all, terminal, clock))
    const [, id = ''] = /EventBridge replays it as outbox-(\S+)/.exec(ran.error) ?? []
    expect(await recordOf(id)).toMatchObject({ state: 'failed', isStarted: true })
  })
})
