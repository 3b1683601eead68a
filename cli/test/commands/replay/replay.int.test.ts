import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { PutObjectCommand } from '@aws-sdk/client-s3'
import { DeleteCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { AwsError } from 'serverless-outbox/local'
import { describe, expect, it, onTestFinished } from 'vitest'
import { s3Client } from '../../../../lib/archive/s3-archive.js'
import { REPLAY_MARK } from '../../../../lib/store/layout.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { archived, packed } from '../../../../test/support/archive/objects.js'
import { runCli, runCliProcess } from '../../../../test/support/cli/run-cli.js'
import { listArchive, printArchive } from '../../../commands/archive/command.js'
import { archivedThing, setUpReplayCloud } from './set-up.js'

const {
  cloud,
  folder,
  documents,
  outboxName,
  tableName,
  busArn,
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

describe('a replay of rows', () => {
  it('sends the same IDs and bytes, marked as a replay, to consumers that accept replays, and records who ran it', async () => {
    const events = await publish('rows', 3)
    const before = cloud.events().filter(({ envelope }) => envelope['source'] === 'shop')

    const ran = await runCliProcess([
      'replay',
      '--local',
      folder,
      '--aggregate',
      'Thing/rows',
      '--yes',
      '--json',
    ])
    await cloud.quiet()

    expect(ran).toMatchObject({ code: 0 })
    expect(ran.error).toContain('found   3 events')
    expect(ran.error).toContain('a consumer with an inbox skips what it has handled')
    const sent = replayed('rows')
    expect(replayedIds('rows')).toEqual(events.map(({ eventId }) => eventId))
    for (const { envelope, detailText } of sent) {
      const first = before.find((event) => event.detailText === detailText)
      const { source, 'detail-type': type, time } = first?.envelope ?? {}
      expect(envelope).toMatchObject({ source, 'detail-type': type, time, resources: [REPLAY_MARK] })
    }
    expect(handled('Plain', 'rows').map(({ isReplay }) => isReplay)).toEqual([false, false, false])
    expect(handled('Replaying', 'rows').filter(({ isReplay }) => isReplay)).toHaveLength(3)

    const result = JSON.parse(ran.out)
    expect(result).toMatchObject({
      outbox: outboxName,
      state: 'done',
      from: 'rows',
      to: busArn,
      sent: 3,
      failed: 0,
    })
    expect(await recordOf(result.id)).toMatchObject({
      by: expect.stringMatching(/^arn:aws:/),
      state: 'done',
      plan: {
        from: 'rows',
        filters: { aggregate: { aggregateType: 'Thing', aggregateId: 'rows' } },
        rate: 100,
      },
      progress: { sent: 3, position: events.at(-1)?.eventId, reached: events.at(-1)?.occurredAt },
    })
    // The record has no attribute that the stream's filter or the index uses, and no payload.
    const { Items = [] } = await documents.send(
      new QueryCommand({
        TableName: tableName,
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': recordKey('').pk },
      }),
    )
    expect(Items.length).toBeGreaterThan(0)
    for (const item of Items) expect(Object.keys(item).sort()).toEqual(['outboxReplay', 'pk', 'sk'])
    expect(JSON.stringify(Items)).not.toContain('secret')
  })

  it('counts the events and sends nothing in a dry run', async () => {
    await publish('dry', 2)
    const ran = await runReplay({ aggregate: { aggregateType: 'Thing', aggregateId: 'dry' }, dryRun: true })
    expect(JSON.parse(ran.out)).toMatchObject({ dryRun: true, events: 2, byType: { ThingHappened: 2 } })
    expect(replayed('dry')).toEqual([])
  })

  it('reports the missing events if their rows are deleted before it resumes', async () => {
    const events = await publish('gone', 25)
    const stop = denyAfterFirstCall()
    const ran = await runReplay({ aggregate: { aggregateType: 'Thing', aggregateId: 'gone' } })
    stop()
    const { id, ...result } = JSON.parse(ran.out)
    expect(result).toMatchObject({ state: 'failed', sent: 10 })
    for (const { eventId } of events.slice(12))
      await documents.send(
        new DeleteCommand({ TableName: tableName, Key: { pk: 'OUTBOX#Thing#gone', sk: eventId } }),
      )

    const resumed = await runReplay({ resume: id })
    expect(resumed.code).toBe(1)
    expect(JSON.parse(resumed.out)).toMatchObject({ state: 'failed', sent: 12 })
    expect(resumed.error).toContain('13 of the 25 planned events are no longer in the table')
    const passed = await runReplay({ resume: id, skipMalformed: true })
    expect(passed.code).toBe(0)
    expect(JSON.parse(passed.out)).toMatchObject({ state: 'done', sent: 12, malformed: 13 })
    expect(replayedIds('gone')).toEqual(events.slice(0, 12).map(({ eventId }) => eventId))
  })

  it('sends nothing without --yes if there is no terminal', async () => {
    await publish('unasked')
    const ran = await runReplay({
      aggregate: { aggregateType: 'Thing', aggregateId: 'unasked' },
      yes: undefined,
    })
    expect(ran.code).toBe(1)
    expect(ran.error).toContain('Use --yes')
    expect(replayed('unasked')).toEqual([])
  })
})

describe('a replay of a range that is not in the archive yet', () => {
  const since = new Date(systemClock.now() - 60 * 60_000).toISOString()
  it('sends the waiting rows of all aggregates', async () => {
    const events = [
      ...(await publish('since-a', 2)),
      ...(await publish('since-b')),
      ...(await publish('since-a')),
    ]
    const ran = await runCli([
      'replay',
      '--local',
      folder,
      '--since',
      '1h',
      '--to',
      'Plain',
      '--yes',
      '--json',
    ])
    await cloud.quiet()
    expect(ran).toMatchObject({ code: 0 })
    expect(ran.error).toContain('from the rows that wait for the archive')
    const { id, ...result } = JSON.parse(ran.out)
    expect(result).toMatchObject({ state: 'done', from: 'rows', to: 'Shop/Plain', failed: 0 })
    const again = handled('Plain', 'since-a', 'since-b').filter(({ isReplay }) => isReplay)
    expect(again.map(({ eventId }) => eventId).sort()).toEqual(events.map(({ eventId }) => eventId).sort())
    expect(await recordOf(id)).toMatchObject({
      plan: { from: 'rows', archive: bucket, waiting: { asOf: expect.any(String) } },
      progress: { sent: result.sent },
    })
  })

  it('counts the matching rows and sends nothing in a dry run', async () => {
    const [event] = await publish('since-dry', 2)
    const ran = await runReplay({ event: event?.eventId, dryRun: true })
    expect(JSON.parse(ran.out)).toMatchObject({ from: 'rows', events: 1, byType: { ThingHappened: 1 } })
    const other = await runReplay({ since, from: 'rows', type: ['Other'], dryRun: true })
    expect(JSON.parse(other.out)).toMatchObject({ from: 'rows', events: 0 })
    expect(replayedIds('since-dry')).toEqual([])
  })

  it('resumes in the middle of the rows', async () => {
    const events = await publish('since-denied', 25)
    const stop = denyAfterFirstCall()
    const aggregate = { aggregateType: 'Thing', aggregateId: 'since-denied' }
    const ran = await runReplay({ since, from: 'both', aggregate })
    stop()
    const { id, ...result } = JSON.parse(ran.out)
    expect(result).toMatchObject({ state: 'failed', from: 'both', sent: 10, failed: 0 })
    const resumed = await runReplay({ resume: id })
    expect(JSON.parse(resumed.out)).toMatchObject({ state: 'done', sent: 25 })
    expect(replayedIds('since-denied')).toEqual(events.map(({ eventId }) => eventId))
  })

  it('reads the archive first if the range starts there', async () => {
    const then = new Date(systemClock.now() - 8 * 86_400_000).toISOString()
    await putArchiveObject(then.slice(0, 13), 'spanning', archivedThing('span', 'spanning', then))
    const [event] = await publish('spanning')
    const ran = await runReplay({
      since: then,
      aggregate: { aggregateType: 'Thing', aggregateId: 'spanning' },
      skipMalformed: true,
    })
    expect(JSON.parse(ran.out)).toMatchObject({ state: 'done', from: 'both', sent: 2 })
    expect(ran.error).toContain(`from the archive in bucket ${bucket}, then the rows that wait for it`)
    expect(replayedIds('spanning').toSorted()).toEqual(['span', event?.eventId].toSorted())
  })
})

describe('a replay of the archive', () => {
  it('sends each matching event of the range once', async () => {
    const a = archivedThing('a', 'stored', '2026-11-01T09:10:00.000Z')
    const b = archivedThing('b', 'stored', '2026-11-01T09:20:00.000Z')
    const other = archivedThing('c', 'stored', '2026-11-01T09:30:00.000Z', 'other')
    const late = archivedThing('d', 'stored', '2026-11-01T10:00:00.000Z')
    await putArchiveObject('2026-11-01T09', '1', a, b, other)
    await putArchiveObject('2026-11-01T09', '2', b, a)
    await putArchiveObject('2026-11-01T10', '1', late)

    const ran = await runReplay({
      from: 'archive',
      since: '2026-11-01T09:00:00.000Z',
      until: '2026-11-01T10:00:00.000Z',
      context: { tenant: 'acme' },
      type: ['ThingHappened'],
    })

    expect(ran).toMatchObject({ code: 0 })
    expect(JSON.parse(ran.out)).toMatchObject({ state: 'done', from: 'archive', sent: 2, duplicates: 2 })
    const sent = replayed('stored')
    expect(sent.map(({ detailText }) => detailText)).toEqual([a.detail, b.detail])
    expect(sent.map(({ envelope }) => envelope['time'])).toEqual([
      '2026-11-01T09:10:00Z',
      '2026-11-01T09:20:00Z',
    ])
    expect(handled('Plain', 'stored')).toEqual([])
    expect(
      handled('Replaying', 'stored')
        .map(({ eventId }) => eventId)
        .sort(),
    ).toEqual(['a', 'b'])
  })

  it('needs --include-old if it has an event that an inbox may have forgotten, and only then', async () => {
    const hour = '2026-02-01T09'
    await putArchiveObject(hour, '1', archivedThing('f1', 'forgotten', `${hour}:00:00.000Z`))
    const options = { since: `${hour}:00:00.000Z`, until: `${hour}:59:00.000Z`, includeOld: undefined }

    const refused = await runReplay(options)
    expect(refused).toMatchObject({ code: 1, error: expect.stringContaining('add --include-old') })
    expect(await runReplay({ ...options, dryRun: true })).toMatchObject({
      code: 0,
      error: expect.stringContaining('some events are older than 35 d'),
    })
    expect(await runReplay({ ...options, type: ['Other'] })).toMatchObject({ code: 0 })
    expect(replayedIds('forgotten')).toEqual([])
  })

  it('stops before an invalid line and names it, or skips it with --skip-malformed', async () => {
    const hour = '2026-11-02T09'
    const events = ['m1', 'm2'].map((id) => archivedThing(id, 'malformed', `${hour}:00:00.000Z`))
    const [first = '', last = ''] = events.map((event) => JSON.stringify(event))
    await putArchiveObject(hour, '1', first, '{"secret": ', last)
    const range = { since: `${hour}:00:00.000Z`, until: `${hour}:59:00.000Z` }

    const stopped = await runReplay(range)
    expect(stopped.code).toBe(1)
    expect(stopped.error).toContain(
      `line 2 of ${outboxName}/date=2026-11-02/hour=09/1.ndjson.gz is not a valid event`,
    )
    expect(stopped.error + stopped.out).not.toContain('secret')
    expect(replayedIds('malformed')).toEqual(['m1'])

    const whole = await runReplay({ ...range, skipMalformed: true })
    expect(JSON.parse(whole.out)).toMatchObject({ state: 'done', sent: 2, malformed: 1 })
    expect(whole.code).toBe(0)
  })

  it('can be previewed with `archive ls` and `archive cat`', async () => {
    const hour = '2026-11-03T09'
    const events = ['l1', 'l2'].map((id) => archivedThing(id, `look-${id}`, `${hour}:00:00.000Z`))
    await putArchiveObject(hour, '1', ...events)
    const range = { since: `${hour}:00:00.000Z`, until: '2026-11-03T10:00:00.000Z' }

    const listed = await runReplay(range, listArchive)
    expect(listed.code).toBe(0)
    expect(JSON.parse(listed.out)).toMatchObject({
      outbox: outboxName,
      bucket,
      objects: [
        { key: `${outboxName}/date=2026-11-03/hour=09/1.ndjson.gz`, hour, bytes: expect.any(Number) },
      ],
    })
    const aggregate = { aggregateType: 'Thing', aggregateId: 'look-l2' }
    const printed = await runReplay({ ...range, aggregate }, printArchive)
    expect(printed).toMatchObject({ code: 0, error: '' })
    expect(printed.out.split('\n').map((line) => JSON.parse(line))).toEqual([events[1]])

    const none = await runReplay({ ...range, type: ['ThingHappened '], json: undefined }, printArchive)
    expect(none).toMatchObject({ code: 0, out: '' })
    expect(none.error).toMatch(/No archived events match.*other events.*Did you mean --type ThingHappened\?/s)
  })

  it('reports an object with an unexpected file extension', async () => {
    const s3 = s3Client(cloud.clientConfig)
    onTestFinished(() => s3.destroy())
    const Key = `${outboxName}/date=2026-10-20/hour=09/1.json.gz`
    await s3.send(new PutObjectCommand({ Bucket: bucket, Key, Body: packed(archived('renamed')) }))
    const range = { since: '2026-10-20T09:00:00.000Z', until: '2026-10-20T10:00:00.000Z' }
    for (const command of [undefined, listArchive, printArchive])
      expect((await runReplay(range, command)).error).toContain(`not read  ${Key}`)
    for (const options of [range, { ...range, dryRun: true as const }])
      expect(JSON.parse((await runReplay(options)).out)).toMatchObject({ unreadObjects: 1 })
  })

  it('can be previewed by piping `archive cat` into `head`', async () => {
    const hour = '2026-11-03T11'
    const events = Array.from({ length: 2_000 }, (_, index) =>
      archivedThing(`p${index}`, 'piped', `${hour}:00:00.000Z`),
    )
    await putArchiveObject(hour, '1', ...events)
    const cat = `archive cat --local '${folder}' --since ${hour}:00Z --until 2026-11-03T12:00Z`
    const { stdout, stderr } = await promisify(execFile)(
      'bash',
      ['-o', 'pipefail', '-c', `"$NODE" --import tsx bin/outbox.ts ${cat} | head -n 1`],
      { env: { ...process.env, NODE: process.execPath, NODE_NO_WARNINGS: '1' } },
    )
    expect({ first: JSON.parse(stdout), stderr }).toEqual({ first: events[0], stderr: '' })
  })
})

describe('a replay that finds nothing', () => {
  it.each([{}, { dryRun: true as const }])('fails if an event was named (%j)', async (options) => {
    const event = '01a1fd10-2045-7081-ad6e-df3717003731'
    const ran = await runReplay({ event, ...options })
    expect(ran.code).toBe(1)
    expect(ran.error).toContain('Nothing was found: ')
    expect(ran.error).toContain(`with the id ${event}.`)
  })

  it.each([{}, { dryRun: true as const }])('succeeds and says so for a range (%j)', async (options) => {
    const range = { since: '2026-01-01T00:00:00.000Z', until: '2026-01-02T00:00:00.000Z' }
    const ran = await runReplay({ ...range, ...options })
    expect(ran.code).toBe(0)
    expect(ran.error).toContain('Nothing was found: the archive has no delivered event since 2026-01-01T00')
  })
})

describe('the output of a replay', () => {
  it('escapes control characters from the archive', async () => {
    const hour = '2026-11-10T09'
    const evil = archivedThing('\u001b]0;pwned\u0007', 'terminal', `${hour}:00:00.000Z`)
    await putArchiveObject(hour, '1', { ...evil, eventType: '\u009b31m' })
    const range = { since: `${hour}:00:00.000Z`, until: '2026-11-10T10:00:00.000Z' }
    const dry = await runReplay({ ...range, dryRun: true, json: undefined })
    expect(dry.out).toContain('\\u001b]0;pwned\\u0007')
    const json = await runReplay({ ...range, dryRun: true })
    expect(JSON.parse(json.out)).toMatchObject({ first: { eventId: evil.eventId } })
    const stop = cloud.intercept((call, next) => {
      if (call.operation === 'PutEvents') throw new AwsError('AccessDeniedException', 'No')
      return next()
    })
    onTestFinished(stop)
    const stopped = await runReplay({ ...range, json: undefined })
    stop()
    expect(stopped.error).toContain('Stopped before event \\u001b]0;pwned\\u0007')
    const [, id = ''] = /outbox replay --resume (\S+) --local/.exec(stopped.error) ?? []
    const resumed = await runReplay({ resume: id, json: undefined })
    for (const { out, error } of [dry, json, stopped, resumed])
      expect(`${out}${error}`.split('\n').join('')).not.toMatch(/\p{Cc}/u)
  })
})

describe('a replay to one consumer', () => {
  it('goes only to its queue, bypassing its rule, and is handled as a replay', async () => {
    const [event] = await publish('to-plain')
    const ran = await runReplay({
      aggregate: { aggregateType: 'Thing', aggregateId: 'to-plain' },
      to: 'Plain',
    })
    expect(JSON.parse(ran.out)).toMatchObject({ state: 'done', to: 'Shop/Plain', sent: 1 })
    expect(replayed('to-plain')).toEqual([])
    expect(handled('Plain', 'to-plain')).toEqual([
      { eventId: event?.eventId, aggregateId: 'to-plain', isReplay: false },
      { eventId: event?.eventId, aggregateId: 'to-plain', isReplay: true },
    ])
    expect(handled('Replaying', 'to-plain')).toHaveLength(1)
  })

  it("keeps each group's order in a FIFO queue, and is marked as a replay", async () => {
    const hour = '2026-11-04T09'
    const events = ['f1', 'f2', 'f3', 'f4'].map((id, index) =>
      archivedThing(id, index === 2 ? 'fifo-b' : 'fifo-a', `${hour}:00:0${index}.000Z`),
    )
    await putArchiveObject(hour, '1', ...events)
    const ran = await runReplay({ since: `${hour}:00:00.000Z`, until: `${hour}:59:00.000Z`, to: 'Ordered' })
    expect(ran).toMatchObject({ code: 0 })
    expect(handled('Ordered', 'fifo-a').map(({ eventId }) => eventId)).toEqual(['f1', 'f2', 'f4'])
    expect(handled('Ordered', 'fifo-b')).toEqual([{ eventId: 'f3', aggregateId: 'fifo-b', isReplay: true }])
  })

  it('lists the existing consumers if --to matches none', async () => {
    const ran = await runReplay({ aggregate: { aggregateType: 'Thing', aggregateId: 'x' }, to: 'Nobody' })
    expect(ran).toEqual({
      code: 1,
      out: '',
      error:
        'Stack Shop has no consumer Nobody: it has Ordered, Plain, Replaying. Use --consumer-stack if it is in another stack',
    })
  })
})
