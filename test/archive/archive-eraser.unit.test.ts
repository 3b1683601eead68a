import { Readable } from 'node:stream'
import { gunzipSync, gzipSync } from 'node:zlib'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { sdkStreamMixin } from '@smithy/core/serde'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { ArchiveSource } from '../../cli/replay/archive-source.js'
import { ArchiveEraser, selectAggregate } from '../../lib/archive/archive-eraser.js'
import { archived, packed } from '../support/archive/objects.js'
import { ArchivingOutbox, HOUR, readAll } from '../support/archive/waiting-rows.js'

const key = (name: string, hour = '09'): string => `Shop/date=2026-11-30/hour=${hour}/${name}.ndjson.gz`
const [FIRST, SECOND] = [key('a'), key('b', '10')]
/** The event `ann-1` belongs to the aggregate `ann`. */
const line = (id: string): string => JSON.stringify(archived(id, { aggregateId: id.split('-')[0] }))
const text = (...ids: string[]): string => ids.map((id) => `${line(id)}\n`).join('')
const object = (...ids: string[]): Buffer => gzipSync(text(...ids))

function filledBucket(): VersionedBucket {
  const bucket = new VersionedBucket()
  bucket.put(FIRST, object('ann-1', 'bob-1', 'ann-2', 'cy-1', 'cy-2'))
  bucket.put(SECOND, object('ann-3'))
  return bucket
}

const place = ({ client }: VersionedBucket) => ({ client, bucket: 'archive', outboxName: 'Shop' })
const order = (aggregateId: string) => ({ aggregateType: 'Order', aggregateId })

function eraser(bucket: VersionedBucket, id: string, since?: string) {
  const aggregate = order(id)
  const real = new ArchiveEraser({ ...place(bucket), aggregates: [aggregate], since })
  return {
    untagged: real.untagged,
    search: async () => selectAggregate(await real.search(), aggregate),
    erase: async () => selectAggregate(await real.erase(() => false), aggregate),
  }
}
const erase = (bucket: VersionedBucket, id: string, since?: string) => eraser(bucket, id, since).erase()

async function read(source: ArchiveSource, after?: string): Promise<string[]> {
  const found: string[] = []
  for await (const item of source.read(after))
    found.push(item.kind === 'event' ? item.event.eventId : item.kind)
  return found
}

it("removes the aggregate's lines and the old versions, and leaves the other lines as they were", async () => {
  const bucket = filledBucket()
  // The sweeper's request was sent twice.
  bucket.put(FIRST, object('ann-1', 'bob-1', 'ann-2', 'cy-1', 'cy-2'))
  const others = [
    `${line('anna-1')}\r`,
    JSON.stringify(archived('x', { aggregateType: 'User', aggregateId: 'ann' })),
    '{"n": 1.0}',
  ]
  const untouched = bucket.put(key('c'), packed(...others))
  bucket.put(
    key('d'),
    packed(...others, '{"aggregateType":"Order","aggregateId":"\\u0061nn","eventId":"edited"}'),
  )

  expect(await erase(bucket, 'ann')).toEqual({
    eventIds: new Set(['ann-1', 'ann-2', 'ann-3', 'edited']),
    problems: [],
  })
  expect(bucket.texts(FIRST)).toEqual([text('bob-1', 'cy-1', 'cy-2')])
  expect(bucket.texts(SECOND)).toEqual([''])
  expect(bucket.texts(key('d'))).toEqual([`${others.join('\n')}\n`])
  expect(bucket.versions.filter(({ Key }) => Key === key('c'))).toEqual([untouched])
})

it('changes nothing while searching, and then erases by reading only the matching and new objects', async () => {
  const bucket = filledBucket()
  const before = [...bucket.versions]
  const bobEraser = eraser(bucket, 'bob')
  expect((await bobEraser.search()).eventIds).toEqual(new Set(['bob-1']))
  expect(bucket.versions).toEqual(before)

  bucket.put(key('late'), object('bob-2', 'cy-3'))
  const calls: string[] = []
  bucket.before = (call) => calls.push(call)
  expect((await bobEraser.erase()).eventIds).toEqual(new Set(['bob-1', 'bob-2']))
  // It reads two objects, and the old version of each.
  expect(calls.filter((call) => call === 'get')).toHaveLength(4)
})

it('skips the hours before `since`', async () => {
  expect((await erase(filledBucket(), 'ann', '2026-11-30T10:30:00.000Z')).eventIds).toEqual(
    new Set(['ann-3']),
  )
})

it('loses nothing if it is killed before any one of its calls, and a second run finishes the job', async () => {
  for (let survived = 0, hasDied = true; hasDied; survived += 1) {
    const bucket = filledBucket()
    let calls = 0
    bucket.before = () => {
      calls += 1
      if (calls > survived) throw new Error('killed')
    }
    const isComplete = await erase(bucket, 'ann').then(
      ({ problems }) => problems.length === 0,
      () => false,
    )
    hasDied = calls > survived
    expect(isComplete).toBe(!hasDied)
    bucket.before = () => undefined
    expect(await read(new ArchiveSource(place(bucket)))).toEqual(
      expect.arrayContaining(['bob-1', 'cy-1', 'cy-2']),
    )

    expect((await erase(bucket, 'ann')).problems).toEqual([])
    expect([bucket.texts(FIRST), bucket.texts(SECOND)]).toEqual([[text('bob-1', 'cy-1', 'cy-2')], ['']])
  }
})

it.each(['ann', 'bob'])(
  'does not undo a concurrent erasure of %s, whichever call it overtakes',
  async (other) => {
    for (let at = 1, isReached = true; isReached; at += 1) {
      const bucket = filledBucket()
      let calls = 0
      let overtaking: ReturnType<typeof erase> | undefined
      bucket.before = async () => {
        calls += 1
        if (calls !== at) return
        overtaking = erase(bucket, other)
        await overtaking
      }
      expect((await erase(bucket, 'ann')).problems).toEqual([])
      isReached = overtaking !== undefined
      if (!isReached) continue
      expect((await overtaking)?.problems).toEqual([])
      expect(bucket.texts(FIRST)).toEqual([
        other === 'bob' ? text('cy-1', 'cy-2') : text('bob-1', 'cy-1', 'cy-2'),
      ])
    }
  },
)

it('reports an old version that is the only copy of other events, and keeps it', async () => {
  const bucket = new VersionedBucket()
  bucket.put(FIRST, object('ann-1', 'bob-1'))
  bucket.put(FIRST)
  bucket.put(SECOND, object('ann-2', 'bob-2'))
  bucket.put(SECOND, object('cy-1'))
  bucket.put(key('c'), object('ann-3'))
  bucket.put(key('c'))

  const { eventIds, problems } = await erase(bucket, 'ann')
  expect(eventIds).toEqual(new Set(['ann-3']))
  expect(problems.map(({ why }) => String(why).slice(0, 20)).sort()).toEqual([
    'its old version v001',
    'its old version v003',
  ])
  expect([FIRST, SECOND, key('c')].map((one) => bucket.texts(one).length)).toEqual([1, 2, 0])
})

it('reports an object with a line of over 64 MB, and does not rewrite it', async () => {
  const bucket = new VersionedBucket()
  const stored = bucket.put(FIRST, packed(line('ann-1'), 'x'.repeat(64_000_001), line('bob-1')))
  const { problems } = await erase(bucket, 'ann')
  expect(problems).toMatchObject([{ key: FIRST, why: 'a line is over the limit of 64 MB' }])
  expect(bucket.versions).toEqual([stored])
})

it('reports what it cannot read, and does not rewrite a damaged object', async () => {
  const bucket = new VersionedBucket()
  const damaged = bucket.put(FIRST, object('ann-1', 'bob-1').subarray(0, -4))
  bucket.put(SECOND, packed(line('ann-2').slice(0, -9)))
  bucket.put('Shop/copy.json', Buffer.from(text('ann-3')))

  const { problems } = await erase(bucket, 'ann')
  expect(Object.fromEntries(problems.map((one) => [one.key, one.why]))).toEqual({
    [FIRST]: 'it cannot be decompressed',
    [SECOND]: expect.stringContaining('not an event'),
    'Shop/copy.json': expect.stringContaining('not searched'),
  })
  expect(bucket.versions).toHaveLength(3)
  expect(bucket.versions).toContain(damaged)
})

it.each([
  ['in UTF-16', Buffer.from(`\ufeff${text('ann-1')}`, 'utf16le')],
  ['in UTF-16 without a BOM', Buffer.from(text('ann-1'), 'utf16le').swap16()],
  ['in Latin-1', Buffer.from(text('änn-1'), 'latin1')],
])('reports an object that was saved %s', async (_, bytes) => {
  const bucket = new VersionedBucket()
  bucket.put(FIRST, gzipSync(bytes))
  bucket.put(SECOND, gzipSync(`\ufeff${line('bob-1')}\r\n\r\n`))
  expect((await erase(bucket, 'änn')).problems).toEqual([
    { key: FIRST, why: expect.stringContaining('not JSON in UTF-8') },
  ])
})

describe('with several aggregates', () => {
  async function eraseBoth(bucket: VersionedBucket) {
    const aggregates = [order('ann'), order('bob')]
    const pass = await new ArchiveEraser({ ...place(bucket), aggregates }).erase(() => false)
    return aggregates.map((aggregate) => selectAggregate(pass, aggregate))
  }

  it('rewrites an object once, and tells their events apart', async () => {
    const bucket = filledBucket()
    const calls: string[] = []
    bucket.before = (call) => calls.push(call)
    expect(await eraseBoth(bucket)).toEqual([
      { eventIds: new Set(['ann-1', 'ann-2', 'ann-3']), problems: [] },
      { eventIds: new Set(['bob-1']), problems: [] },
    ])
    expect(bucket.texts(FIRST)).toEqual([text('cy-1', 'cy-2')])
    expect(calls.filter((call) => call === 'put')).toHaveLength(2)
  })

  it.each([
    ['a failed rewrite', [object('ann-1')], [1, 0]],
    ['a failed rewrite above an old version', [object('bob-1'), object('ann-1')], [1, 1]],
    ['an old version that must stay', [object('bob-1', 'cy-1'), object('cy-2')], [0, 1]],
    ['an edited line', [packed('{"note":"bob"}')], [0, 1]],
    ['a damaged object', [object('cy-1').subarray(0, -4)], [1, 1]],
  ])('reports %s for those that can have events there', async (_, versions, counts) => {
    const bucket = new VersionedBucket()
    for (const bytes of versions) bucket.put(FIRST, bytes)
    bucket.before = (call) => call === 'put' && Promise.reject(failure('InternalError'))
    expect((await eraseBoth(bucket)).map(({ problems }) => problems.length)).toEqual(counts)
  })
})

describe('the age of a rewritten object', () => {
  const DAY = 24 * HOUR
  function setUp(days: number) {
    const bucket = new VersionedBucket()
    const time = (Date.now() - Math.round(days * DAY)).toString(16).padStart(12, '0')
    const name = key(`${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000000`)
    bucket.put(name, object('ann-1', 'bob-1', 'cy-1'))
    return { bucket, name }
  }

  it.each([
    [1, undefined],
    [29.9, 'outbox-age-days=21'],
    [360.5, 'outbox-age-days=360'],
  ])('is rounded down in its tag after %d days, however often it is rewritten', async (days, Tagging) => {
    const { bucket } = setUp(days)
    await erase(bucket, 'ann')
    await erase(bucket, 'bob')
    expect(bucket.versions.map((version) => version.Tagging)).toEqual([Tagging])
  })

  it("follows S3's clock if this machine's is ahead", async () => {
    const { bucket } = setUp(360.5)
    bucket.client.config.systemClockOffset = -300 * DAY
    await erase(bucket, 'ann')
    expect(bucket.versions).toMatchObject([{ Tagging: 'outbox-age-days=60' }])
  })

  it('starts again if the role may not tag, and the events are still erased', async () => {
    const { bucket, name } = setUp(100)
    bucket.allowsTags = false
    const annEraser = eraser(bucket, 'ann')
    expect((await annEraser.erase()).problems).toEqual([])
    expect(bucket.texts(name)).toEqual([text('bob-1', 'cy-1')])
    expect(annEraser.untagged).toEqual(new Set([name]))
  })
})

it('lets a replay resume in a rewritten object without skipping an event', async () => {
  const bucket = filledBucket()
  await erase(bucket, 'ann')
  // The replay had sent the first three lines.
  expect(await read(new ArchiveSource(place(bucket)), `${FIRST}:3`)).toEqual(['cy-1', 'cy-2'])
})

it("keeps a rewritten object's events before newer ones in a replay", async () => {
  const outbox = new ArchivingOutbox()
  const old = outbox.add({ occurred: -3 * HOUR })
  outbox.clock.advance(-2 * HOUR)
  outbox.archiveRows([old])
  outbox.clock.advance(2 * HOUR)
  const recent = outbox.add()
  for (const name of Object.keys(outbox.writtenAt)) outbox.writtenAt[name] = outbox.asOf
  expect(await readAll(outbox.source(true))).toEqual([old, recent])
})

interface Version {
  readonly Key: string
  readonly VersionId: string
  readonly ETag: string
  /** Absent in a delete marker. */
  readonly bytes?: Uint8Array
  readonly Metadata?: Record<string, string>
  readonly Tagging?: string
}

const failure = (name: string): Error => Object.assign(new Error(name), { name })

/** A bucket with versioning and conditional writes. It lists two versions per page. */
class VersionedBucket {
  readonly client = new S3Client({ region: 'eu-west-1' })
  /** Newest first. */
  versions: Version[] = []
  /** Runs before each call, and may throw or wait. */
  before: (call: string) => unknown = () => undefined
  allowsTags = true
  #count = 0

  constructor() {
    const stub = mockClient(this.client)
    const after =
      <Input>(call: string, answer: (input: Input) => unknown) =>
      async (input: Input) => {
        await this.before(call)
        return answer(input)
      }
    stub.on(ListObjectVersionsCommand).callsFake(after('list', (input) => this.#list(input)))
    stub.on(ListObjectsV2Command).callsFake(() => ({
      Contents: this.#sorted().filter(({ IsLatest }) => IsLatest),
    }))
    stub.on(GetObjectCommand).callsFake(
      after('get', ({ Key, VersionId }) => {
        const found = VersionId ? this.versions.find((one) => one.VersionId === VersionId) : this.#latest(Key)
        if (found?.bytes === undefined) throw failure(VersionId ? 'NoSuchVersion' : 'NoSuchKey')
        return { ...found, Body: sdkStreamMixin(Readable.from([found.bytes])) }
      }),
    )
    stub.on(PutObjectCommand).callsFake(
      after('put', ({ Key, Body, IfMatch, Metadata, Tagging }) => {
        if (Tagging !== undefined && !this.allowsTags) throw failure('AccessDenied')
        if (IfMatch !== undefined && IfMatch !== this.#latest(Key)?.ETag) throw failure('PreconditionFailed')
        return this.put(Key, Body, Metadata, Tagging)
      }),
    )
    stub.on(DeleteObjectCommand).callsFake(
      after('delete', ({ VersionId }) => {
        this.versions = this.versions.filter((one) => one.VersionId !== VersionId)
        return {}
      }),
    )
  }

  /** Without bytes, it adds a delete marker. */
  put(Key: string, bytes?: Uint8Array, Metadata?: Record<string, string>, Tagging?: string): Version {
    this.#count += 1
    const VersionId = `v${String(this.#count).padStart(3, '0')}`
    const version = { Key, VersionId, ETag: `"${VersionId}"`, bytes, Metadata, Tagging }
    this.versions.unshift(version)
    return version
  }

  /** The text of each version of the key, newest first. */
  texts(key: string): string[] {
    return this.versions.flatMap(({ Key, bytes }) =>
      Key === key && bytes ? gunzipSync(bytes).toString() : [],
    )
  }

  #latest(key: string): Version | undefined {
    return this.versions.find(({ Key }) => Key === key)
  }

  #sorted() {
    return this.versions
      .filter(({ bytes }) => bytes !== undefined)
      .map((one) => ({ ...one, Size: one.bytes?.length, IsLatest: one === this.#latest(one.Key) }))
      .sort((a, b) => Number(a.Key > b.Key) - Number(a.Key < b.Key))
  }

  #list({ Prefix = '', KeyMarker = '', VersionIdMarker = '' }) {
    const rest = this.#sorted().filter(
      ({ Key, VersionId }) =>
        Key.startsWith(Prefix) && (Key > KeyMarker || (Key === KeyMarker && VersionId < VersionIdMarker)),
    )
    const Versions = rest.slice(0, 2)
    const last = Versions.at(-1)
    return {
      Versions,
      IsTruncated: rest.length > 2,
      NextKeyMarker: last?.Key,
      NextVersionIdMarker: last?.VersionId,
    }
  }
}
