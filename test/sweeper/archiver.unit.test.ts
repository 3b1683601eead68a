import { describe, expect, it } from 'vitest'
import type { Archive } from '../../lib/archive/archived-event.js'
import { OWNER } from '../../lib/store/layout.js'
import { keyText } from '../../lib/store/row.js'
import { ArchiveRound } from '../../lib/sweeper/archiver.js'
import { METRIC } from '../../lib/telemetry/names.js'
import { outboxItem } from '../support/delivery/rows.js'
import {
  HOUR,
  idsOf,
  MINUTE,
  SECOND,
  type SweeperSetup,
  setUpSweeper,
} from '../support/delivery/set-up-sweeper.js'
import { START } from '../support/fake-clock.js'

const published = { obStatus: 'PUBLISHED', obPublishedAt: '2026-11-30T12:00:01.000Z' }
/** The hour in which the events from `write` occurred. */
const EVENT_HOUR = String(outboxItem('a', 'a1')['obTime']).slice(0, 13)

interface Line {
  readonly eventId: string
}

/** An archive in memory that fails on demand. */
class MemoryArchive implements Archive {
  /** Each as `<hour>: <ids>`. */
  readonly objects: string[] = []
  /** Runs before an object is stored; may throw. */
  beforeWrite: () => void = () => undefined
  /** Runs after an object is stored. If it throws, the response is lost. */
  afterWrite: () => void = () => undefined

  readonly write = async (hour: string, lines: Buffer): Promise<void> => {
    this.beforeWrite()
    const ids = lines
      .toString()
      .trimEnd()
      .split('\n')
      .map((line) => (JSON.parse(line) as Line).eventId)
    this.objects.push(`${hour}: ${ids.join(' ')}`)
    this.afterWrite()
  }

  /** How many copies of each event are stored. */
  get copies(): ReadonlyMap<string, number> {
    const copies = new Map<string, number>()
    for (const id of this.objects.flatMap((object) => (object.split(': ')[1] ?? '').split(' ')))
      copies.set(id, (copies.get(id) ?? 0) + 1)
    return copies
  }
}

function setUp(): SweeperSetup & { readonly archive: MemoryArchive } {
  const archive = new MemoryArchive()
  return Object.assign(setUpSweeper({ archive }), { archive })
}

function isInTable(setup: SweeperSetup, id: string): boolean {
  return setup.row(id)['pk'] !== undefined
}

describe('Archiver', () => {
  it('writes all due rows to one object and deletes them, once the oldest has waited an hour', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1', 'b1'], -HOUR - MINUTE, published)
    setup.write(OWNER.archive, ['a2'], -MINUTE, published)
    setup.write(OWNER.archive, ['a3'], MINUTE, published)
    await setup.sweep()
    expect(setup.archive.objects.map((object) => object.split(' ').sort())).toEqual([
      [`${EVENT_HOUR}:`, 'a1', 'a2', 'b1'],
    ])
    expect(['a1', 'b1', 'a2', 'a3'].map((id) => isInTable(setup, id))).toEqual([false, false, false, true])
    expect(setup.sink.counts).toEqual({ [METRIC.archived]: 3 })
    const delays = setup.sink.durations[METRIC.archiveDelay] ?? []
    expect(delays.map((delay) => Math.round((delay * SECOND) / MINUTE))).toEqual([61])
  })

  it('writes nothing until the oldest row has waited an hour', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1', 'b1'], -HOUR + 2 * MINUTE, published)
    await setup.sweep()
    setup.clock.advance(MINUTE)
    await setup.sweep()
    expect(setup.archive.objects).toEqual([])
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    expect(setup.archive.objects).toHaveLength(1)
  })

  it('archives 10,000 due rows immediately, and leaves the remainder for later', async () => {
    const setup = setUp()
    // Many aggregates, so that the rows cover all shards.
    for (let index = 0; index < 10_100; index += 1) {
      const partition = `OUTBOX#Thing#t${index}`
      const shard = `A#eu-west-1#${String(index % 32).padStart(2, '0')}`
      const due = `${new Date(START - MINUTE).toISOString()}#${index}`
      const row = { ...published, obShard: shard, obDue: due, obTime: new Date(START).toISOString() }
      const key = { partition, sort: `e${index}` }
      setup.store.put(key, { pk: key.partition, sk: key.sort, ...row })
    }
    await setup.sweep()
    expect(setup.archive.objects).toHaveLength(1)
    expect(setup.sink.counts[METRIC.archived]).toBeGreaterThanOrEqual(10_000)
    expect(setup.sink.counts[METRIC.archived]).toBeLessThan(10_100)
    expect(setup.store.items.size).toBe(10_100 - (setup.sink.counts[METRIC.archived] ?? 0))
  })

  it('writes one object for each hour in which events occurred', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, { ...published, obTime: '2026-11-20T05:59:59.999Z' })
    setup.write(OWNER.archive, ['b1'], -2 * HOUR, { ...published, obTime: '2026-11-20T06:00:00.000Z' })
    setup.write(OWNER.archive, ['c1'], -2 * HOUR, {
      ...published,
      obTime: 'edited',
      obPublishedAt: '2026-11-20T07:00:00.000Z',
    })
    await setup.sweep()
    expect(setup.archive.objects.sort()).toEqual([
      '2026-11-20T05: a1',
      '2026-11-20T06: b1',
      '2026-11-20T07: c1',
    ])
  })
})

describe('Archiver, when something goes wrong', () => {
  it('keeps the rows if the object cannot be written, and writes it in the next sweep', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    setup.archive.beforeWrite = () => {
      throw Object.assign(new Error('secret'), { name: 'SlowDown' })
    }
    await setup.sweep()
    expect(isInTable(setup, 'a1')).toBe(true)
    expect(setup.sink.counts).toEqual({ [METRIC.sweepIncomplete]: 1 })
    expect(setup.sink.lines).toEqual([
      { level: 'error', message: 'A part of the sweep failed', phase: 'archive', errorCode: 'SlowDown' },
    ])
    setup.archive.beforeWrite = () => undefined
    setup.clock.advance(MINUTE)
    await setup.sweep()
    expect([setup.archive.copies.get('a1'), isInTable(setup, 'a1')]).toEqual([1, false])
  })

  it('archives the rows again if the response to a write is lost', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1', 'b1'], -2 * HOUR, published)
    setup.archive.afterWrite = () => {
      setup.archive.afterWrite = () => undefined
      throw Object.assign(new Error(), { name: 'TimeoutError' })
    }
    await setup.sweep()
    expect(isInTable(setup, 'a1')).toBe(true)
    await setup.sweepInNewProcess()
    expect([...setup.archive.copies.entries()].sort()).toEqual([
      ['a1', 2],
      ['b1', 2],
    ])
    expect(isInTable(setup, 'a1')).toBe(false)
  })

  it('reports the delay of an archived row until it is deleted', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    for (const isFailing of [true, true, false, false]) {
      setup.store.fail(() => isFailing)
      await setup.sweep()
      setup.clock.advance(HOUR)
    }
    const delays = setup.sink.durations[METRIC.archiveDelay] ?? []
    expect(delays.map((delay) => Math.round((delay * SECOND) / HOUR))).toEqual([2, 3, 4, 0])
  })

  it('retries a failed deletion without archiving the row again', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1', 'b1'], -2 * HOUR, published)
    setup.store.fail(({ transition, key }) => transition === 'archive' && key.sort === 'a1')
    for (let minute = 0; minute < 3; minute += 1) await setup.sweep()
    expect([isInTable(setup, 'a1'), isInTable(setup, 'b1')]).toEqual([true, false])
    setup.store.fail(() => false)
    await setup.sweep()
    expect(isInTable(setup, 'a1')).toBe(false)
    expect([...setup.archive.copies.values()]).toEqual([1, 1])
  })

  it('keeps archiving other rows while one cannot be deleted', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    setup.store.fail(({ transition, key }) => transition === 'archive' && key.sort === 'a1')
    await setup.sweep()
    setup.write(OWNER.archive, ['b1'], -2 * HOUR, published)
    for (let minute = 0; minute < 3; minute += 1) await setup.sweep()
    expect([isInTable(setup, 'a1'), isInTable(setup, 'b1')]).toEqual([true, false])
    expect([...setup.archive.copies.entries()].sort()).toEqual([
      ['a1', 1],
      ['b1', 1],
    ])
  })

  it('archives and deletes every row when two sweeps run concurrently', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, idsOf('a', 30), -2 * HOUR, published)
    await Promise.all([setup.sweepInNewProcess(), setup.sweepInNewProcess()])
    expect(setup.archive.copies.size).toBe(30)
    expect(Math.max(...setup.archive.copies.values())).toBeLessThanOrEqual(2)
    expect(setup.store.items.size).toBe(0)
  })

  it('does not delete a row that changes while its object is written', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    const key = { partition: String(setup.row('a1')['pk']), sort: 'a1' }
    setup.archive.afterWrite = () => setup.store.put(key, { ...setup.row('a1'), obStatus: 'DEAD' })
    await setup.sweep()
    expect(isInTable(setup, 'a1')).toBe(true)
  })

  it('keeps and logs an unpublished row, and writes no object because of it', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -3 * HOUR, { obStatus: 'PENDING' })
    setup.write(OWNER.archive, ['b1'], -MINUTE, published)
    for (let minute = 0; minute < 3; minute += 1) await setup.sweep()
    expect([setup.state('a1'), isInTable(setup, 'b1')]).toEqual(['PENDING/archive', true])
    expect(setup.archive.objects).toEqual([])
    expect(setup.sink.counts[METRIC.unreadable]).toBe(3)
    expect(setup.sink.lines[0]).toMatchObject({ level: 'error', eventId: 'a1' })
    // Once the archiver knows the row, its age no longer makes every sweep read the other rows.
    setup.store.lookedUp.length = 0
    await setup.sweep()
    expect(setup.store.lookedUp.flat().map(keyText)).toEqual([])
  })

  it('archives a published row even if its event was edited', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, { ...published, obDetail: 5, obType: undefined })
    await setup.sweep()
    expect(setup.archive.objects).toEqual([`${EVENT_HOUR}: a1`])
  })
})

describe('Archiver, when writes keep timing out', () => {
  it('backs off, because each timed-out write may still create an object', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, idsOf('a', 20), -2 * HOUR, published)
    setup.archive.afterWrite = () => {
      throw Object.assign(new Error(), { name: 'TimeoutError' })
    }
    for (let minute = 0; minute < 60; minute += 1) {
      await setup.sweep()
      setup.clock.advance(MINUTE)
    }
    expect(setup.archive.objects.length).toBeGreaterThan(3)
    expect(setup.archive.objects.length).toBeLessThanOrEqual(9)
  })

  it('halves the size of a round after each failure', () => {
    const full = (failures: number): number => {
      const round = new ArchiveRound(failures)
      let rows = 0
      for (; !round.isFull; rows += 1)
        round.add({ partition: `OUTBOX#Thing#${rows}`, sort: 'e' }, { obTime: '2026-11-20T05:00:00.000Z' })
      return rows
    }
    expect([0, 1, 2, 6, 20].map(full)).toEqual([10_000, 5_000, 2_500, 157, 157])
  })
})

describe('Archiver, with many rows', () => {
  it('counts all edited rows, but logs only ten', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, idsOf('a', 200), -3 * HOUR, { obStatus: 'PENDING' })
    await setup.sweep()
    expect(setup.sink.counts[METRIC.unreadable]).toBe(200)
    expect(setup.sink.lines.filter(({ level }) => level === 'error')).toHaveLength(10)
  })

  it('alternates between index partitions when it deletes', async () => {
    const setup = setUp()
    for (const name of ['07', '19'])
      for (let index = 0; index < 300; index += 1)
        setup.store.put(
          { partition: `OUTBOX#Thing#${name}-${index}`, sort: 'e' },
          {
            pk: `OUTBOX#Thing#${name}-${index}`,
            sk: 'e',
            ...published,
            obTime: '2026-11-20T05:00:00.000Z',
            obShard: `A#eu-west-1#${name}`,
            obDue: `${new Date(START - 2 * HOUR + index).toISOString()}#${index}`,
          },
        )
    await setup.sweep()
    const deleted = setup.store.applied.map(({ key }) =>
      key.partition.slice('OUTBOX#Thing#'.length, -2).slice(0, 2),
    )
    const turns = deleted.filter((name, index) => name !== deleted[index - 1])
    expect(deleted).toHaveLength(600)
    expect(turns).toHaveLength(6)
  })
})

describe('Archiver, when time is short', () => {
  it('still runs when there is a large backlog to deliver', async () => {
    const setup = setUp()
    setup.write(OWNER.retry, idsOf('r', 200), -HOUR, {})
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    setup.beforeSend = async () => setup.clock.advance(9 * SECOND)
    await setup.sweep()
    expect(setup.archive.copies.get('a1')).toBe(1)
    expect(setup.sent().length).toBeLessThan(200)
  })

  it('starts no write that it could not finish', async () => {
    const setup = setUp()
    setup.write(OWNER.archive, ['a1'], -2 * HOUR, published)
    await setup.sweep(17 * SECOND)
    expect([setup.archive.objects, isInTable(setup, 'a1')]).toEqual([[], true])
    expect(setup.sink.counts[METRIC.sweepIncomplete]).toBeGreaterThan(0)
  })
})
