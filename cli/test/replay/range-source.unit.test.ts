import { describe, expect, it } from 'vitest'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import {
  ArchivingOutbox,
  HOUR,
  idOrKind,
  MINUTE,
  readAll,
} from '../../../test/support/archive/waiting-rows.js'
import type { SourceItem } from '../../replay/source.js'

const iso = (time: number): string => new Date(time).toISOString()

describe('RangeSource, reading the rows that wait for the archive', () => {
  it('yields them in publication order across shards', async () => {
    const outbox = new ArchivingOutbox()
    const ids = Array.from({ length: 250 }, (_, index) =>
      outbox.add({ aggregateId: `o-${(index * 7) % 40}`, dueIn: 48 * HOUR + index * MINUTE }),
    )
    expect(await readAll(outbox.source(false))).toEqual(ids)
    expect(Math.max(...outbox.batches)).toBe(100)
    // Nothing in the range is archived, so the bucket is listed once and no object is read.
    expect(outbox.archive.reads).toEqual([])
    expect(outbox.archive.lists).toHaveLength(1)
  })

  it("orders rows that were delivered together by ID, which keeps each aggregate's order", async () => {
    const outbox = new ArchivingOutbox()
    const random = seededRandom(1)
    const ids = Array.from({ length: 150 }, (_, index) =>
      outbox.add({
        aggregateId: `o-${index % 3}`,
        fence: String(random()),
        dueIn: 48 * HOUR + (index > 99 ? 1 : 0),
      }),
    )
    expect(await readAll(outbox.source(false))).toEqual(ids)
  })

  it('resumes after any position', async () => {
    const outbox = new ArchivingOutbox()
    for (let index = 0; index < 120; index += 1)
      outbox.add({
        aggregateId: `o-${index % 5}`,
        dueIn: 48 * HOUR + (index >> 2),
        fence: String(119 - index).padStart(3, '0'),
      })
    const items: SourceItem[] = []
    for await (const item of outbox.source(false).read()) items.push(item)
    const all = items.flatMap(idOrKind)
    expect(all).toHaveLength(120)
    for (const [index, { position }] of items.entries())
      expect(await readAll(outbox.source(false), position)).toEqual(items.slice(index + 1).flatMap(idOrKind))
  })

  it('selects rows by the time in their IDs with a margin for clock skew, and reads rows with other IDs', async () => {
    const outbox = new ArchivingOutbox()
    const now = outbox.clock.now()
    outbox.add({ occurred: -3 * HOUR - 11 * MINUTE })
    const early = outbox.add({ occurred: -3 * HOUR - 9 * MINUTE })
    const inside = outbox.add({ occurred: -2 * HOUR })
    const late = outbox.add({ occurred: -HOUR + 9 * MINUTE })
    outbox.add({ occurred: -HOUR + 10 * MINUTE })
    const odd = outbox.add({ eventId: '7b0d4c1e-3f6a-4e0b-9d53-2f1f6f1c9a11' })
    const short = outbox.add({ eventId: 'order-17' })
    const range = { since: iso(now - 3 * HOUR), until: iso(now - HOUR) }
    expect(await readAll(outbox.source(false, range))).toEqual([early, inside, late, odd, short])
    expect(outbox.batches).toEqual([5])
  })

  it('filters by aggregate or event ID before it reads the rows', async () => {
    const outbox = new ArchivingOutbox()
    outbox.add({ aggregateId: 'o-1' })
    const other = outbox.add({ aggregateId: 'o-2' })
    const third = outbox.add({ aggregateId: 'o-2' })
    const aggregate = { aggregateType: 'Order', aggregateId: 'o-2' }
    expect(await readAll(outbox.source(false, { aggregate }))).toEqual([other, third])
    expect(await readAll(outbox.source(false, { eventId: third }))).toEqual([third])
    expect(outbox.batches).toEqual([2, 1])
  })

  it('leaves out the rows of another Region', async () => {
    const outbox = new ArchivingOutbox()
    outbox.add({ region: 'us-east-1' })
    const own = outbox.add()
    expect(await readAll(outbox.source(false))).toEqual([own])
  })

  it('reports edited rows instead of yielding their events', async () => {
    const outbox = new ArchivingOutbox()
    outbox.add({ change: { obStatus: 'PENDING' } })
    outbox.add({ change: { obDetail: 'secret' } })
    const valid = outbox.add()
    const items: SourceItem[] = []
    for await (const item of outbox.source(false).read()) if (item.kind !== 'passed') items.push(item)
    expect(items.map(({ kind }) => kind)).toEqual(['unpublished', 'malformed', 'event'])
    expect(JSON.stringify(items)).not.toContain('secret')
    expect(items.flatMap(idOrKind)).toContain(valid)
  })

  it('reads rows again that DynamoDB left out because of size or throttling', async () => {
    const outbox = new ArchivingOutbox()
    const ids = Array.from({ length: 10 }, () => outbox.add())
    outbox.throttled = 2
    outbox.maxRowsPerRead = 4
    expect(await readAll(outbox.source(false))).toEqual(ids)
    expect(outbox.batches).toEqual([10, 10, 10, 6, 2])
    expect(outbox.clock.sleeps).toHaveLength(4)
  })

  it('yields positions while no row matches, so that the replay can be interrupted', async () => {
    const outbox = new ArchivingOutbox()
    for (let index = 0; index < 2_500; index += 1) outbox.add({ occurred: -48 * HOUR, dueIn: index })
    const since = iso(outbox.clock.now() - 2 * HOUR)
    const kinds: string[] = []
    for await (const item of outbox.source(false, { since }).read()) kinds.push(item.kind)
    expect(kinds).toEqual(['passed', 'passed', 'passed'])
    expect(outbox.batches).toEqual([])
  })
})

describe('RangeSource, while rows are being archived', () => {
  it.each([false, true])(
    'finds a row that is archived between its index page and its read (both: %s)',
    async (both) => {
      const outbox = new ArchivingOutbox()
      const gone = outbox.add({ dueIn: -MINUTE })
      const left = outbox.add()
      outbox.beforeRead = () => outbox.archiveRows([gone], { keepIndex: true })
      expect((await readAll(outbox.source(both))).sort()).toEqual([gone, left].sort())
    },
  )

  it.each([false, true])(
    'finds a row that is archived before its index page is read (both: %s)',
    async (both) => {
      const outbox = new ArchivingOutbox()
      const gone = outbox.add({ dueIn: -MINUTE })
      const left = outbox.add()
      const source = outbox.source(both)
      outbox.clock.advance(MINUTE)
      outbox.archiveRows([gone])
      expect((await readAll(source)).sort()).toEqual([gone, left].sort())
    },
  )

  it("fails instead of finding nothing if this machine's clock is wrong", async () => {
    const outbox = new ArchivingOutbox()
    const old = outbox.add({ dueIn: -MINUTE })
    outbox.archiveRows([old])
    outbox.clock.advance(-26 * HOUR)
    await expect(readAll(outbox.source(true))).rejects.toThrow(
      /^This machine's clock is off by more than 15 min\. It shows .*\. Set the clock, or use --from archive$/,
    )
  })

  it('does not repeat a row that is archived after it was read', async () => {
    const outbox = new ArchivingOutbox()
    const old = outbox.add({ dueIn: -2 * HOUR })
    const soon = outbox.add({ dueIn: -MINUTE })
    const left = outbox.add()
    outbox.clock.advance(-HOUR)
    outbox.archiveRows([old], { keepRows: true })
    outbox.clock.advance(HOUR)
    const items: string[] = []
    for await (const item of outbox.source(true).read()) {
      items.push(...idOrKind(item))
      if (item.kind === 'event' && item.event.eventId === left) outbox.archiveRows([soon])
    }
    // `old` comes twice because it is in both places, which only happens if the table refuses deletes.
    expect(items).toEqual([old, old, soon, left])
  })

  it('searches the archive again for a row that is deleted long after it was archived', async () => {
    const outbox = new ArchivingOutbox()
    const gone = outbox.add({ dueIn: -2 * HOUR })
    outbox.clock.advance(-HOUR)
    outbox.archiveRows([gone], { keepRows: true })
    outbox.clock.advance(HOUR)
    outbox.beforeRead = () => outbox.rows.clear()
    expect(await readAll(outbox.source(false))).toEqual([gone])
  })

  it('yields a row once if it reads the archive too and the row is deleted later', async () => {
    const outbox = new ArchivingOutbox()
    const gone = outbox.add({ dueIn: -2 * HOUR })
    outbox.clock.advance(-HOUR)
    outbox.archiveRows([gone], { keepRows: true })
    outbox.clock.advance(HOUR)
    outbox.beforeRead = () => outbox.rows.clear()
    expect(await readAll(outbox.source(true))).toEqual([gone])
  })

  it('reports a row that was deleted by hand', async () => {
    const outbox = new ArchivingOutbox()
    const gone = outbox.add()
    outbox.beforeRead = () => outbox.rows.clear()
    const items: SourceItem[] = []
    for await (const item of outbox.source(true).read()) if (item.kind !== 'passed') items.push(item)
    expect(items).toMatchObject([
      {
        kind: 'malformed',
        place: `the row of event ${gone}`,
        reason: 'it was deleted while the replay ran, and is not in the archive',
      },
    ])
  })

  it('repeats only the row that was about to be archived when it resumes much later', async () => {
    const outbox = new ArchivingOutbox()
    const ids = Array.from({ length: 10 }, (_, index) => outbox.add({ dueIn: (10 + index) * HOUR }))
    const items: SourceItem[] = []
    for await (const item of outbox.source(true).read()) {
      items.push(item)
      if (items.length === 6) break
    }
    for (let minutes = 0; minutes < 20 * 60; minutes += 10) {
      outbox.clock.advance(10 * MINUTE)
      outbox.archiveRows(outbox.due)
    }
    const sent = [...items.flatMap(idOrKind), ...(await readAll(outbox.source(true), items.at(-1)?.position))]
    expect(sent.toSorted()).toEqual([...ids, ids[5]].toSorted())
  })

  it.each(Array.from({ length: 20 }, (_, seed) => [seed]))(
    'neither loses nor repeats an event, whenever rows are archived (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const outbox = new ArchivingOutbox()
      const both = random() < 0.5
      const ids = Array.from({ length: 300 }, () =>
        outbox.add({
          aggregateId: `o-${Math.floor(random() * 20)}`,
          dueIn: (random() * 6 - 0.5) * HOUR,
          occurred: -random() * 5 * HOUR,
        }),
      )
      const move = (): void => {
        outbox.clock.advance(random() * 4 * MINUTE)
        if (random() < 0.2) outbox.archiveRows(outbox.due)
      }
      outbox.beforeRead = move
      const yielded: string[] = []
      for await (const item of outbox.source(both).read()) {
        yielded.push(...idOrKind(item))
        move()
      }
      expect(yielded.toSorted()).toEqual(ids.toSorted())
    },
  )

  it.each(Array.from({ length: 20 }, (_, seed) => [seed]))(
    'loses no event across interruptions (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const outbox = new ArchivingOutbox()
      const both = random() < 0.5
      const ids = Array.from({ length: 200 }, () =>
        outbox.add({
          aggregateId: `o-${Math.floor(random() * 20)}`,
          dueIn: (random() * 20 - 0.5) * HOUR,
          occurred: -random() * 5 * HOUR,
        }),
      )
      const move = (): void => {
        outbox.clock.advance(random() * 2 * MINUTE)
        if (random() < 0.2) outbox.archiveRows(outbox.due)
      }
      outbox.beforeRead = move
      const yielded: string[] = []
      let position: string | undefined
      for (let isDone = false; !isDone;) {
        isDone = true
        for await (const item of outbox.source(both).read(position)) {
          yielded.push(...idOrKind(item))
          position = item.position
          move()
          if (random() < 0.02) {
            isDone = false
            break
          }
        }
        outbox.clock.advance(random() * 2 * HOUR)
        outbox.archiveRows(outbox.due)
      }
      expect([...new Set(yielded)].toSorted()).toEqual(ids.toSorted())
    },
  )
})
