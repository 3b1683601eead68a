import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { HOUR, idsOf, MINUTE, setUpSweeper } from '../support/delivery/set-up-sweeper.js'

/** Wraps a function, and records how many of its calls are open as each one starts. */
function countOpenCalls<Input, Result>(call: (input: Input) => Promise<Result>, counts: number[]) {
  let open = 0
  return (input: Input): Promise<Result> => {
    open += 1
    counts.push(open)
    return call(input).finally(() => {
      open -= 1
    })
  }
}

function setUp() {
  const archived: string[] = []
  const write = async (_: string, lines: Buffer): Promise<void> => {
    for (const line of lines.toString().trimEnd().split('\n')) archived.push(JSON.parse(line).eventId)
  }
  const setup = setUpSweeper({ archive: { write } })
  const { store, index } = setup
  const open = { deletions: [] as number[], reads: [] as number[], queries: [] as number[] }
  store.apply = countOpenCalls(store.apply.bind(store), open.deletions)
  store.read = countOpenCalls(store.read.bind(store), open.reads)
  const page = index.page.bind(index)
  const countedPage = countOpenCalls(page, open.queries)
  // The first look at the shards has larger pages.
  index.page = (request) => (request.limit === 100 ? countedPage(request) : page(request))

  /** Adds 100 due rows to each of eight shards, sweeps, and returns the most calls that were open at once. */
  const sweepBacklog = async () => {
    for (const counts of Object.values(open)) counts.length = 0
    for (const [shard, aggregate] of [...'abcdefgh'].entries())
      setup.write(OWNER.archive, idsOf(aggregate, 100), -2 * HOUR, {
        obStatus: 'PUBLISHED',
        obShard: `A#eu-west-1#0${shard}`,
      })
    await setup.sweep()
    return Object.fromEntries(Object.entries(open).map(([name, counts]) => [name, Math.max(...counts)]))
  }
  const throttleFirstDeletion = (): void => store.fail(() => store.applied.length === 1)
  return { ...setup, archived, open, sweepBacklog, throttleFirstDeletion }
}

describe("the archiver's pace", () => {
  it('queries and deletes four pages at once, but reads one, because rows can be large', async () => {
    const { sweepBacklog, store } = setUp()
    expect(await sweepBacklog()).toEqual({ queries: 4, deletions: 4, reads: 1 })
    expect(store.items.size).toBe(0)
  })

  it('slows down as soon as a deletion is throttled, although its retry succeeds', async () => {
    const { sweepBacklog, throttleFirstDeletion, open, store } = setUp()
    throttleFirstDeletion()
    await sweepBacklog()
    expect(open.deletions).toEqual([1, 2, 3, 4, 1, 1, 1, 1, 1])
    expect(store.items.size).toBe(0)
  })

  it('stays slow for 15 minutes', async () => {
    const { sweepBacklog, throttleFirstDeletion, clock } = setUp()
    throttleFirstDeletion()
    await sweepBacklog()
    clock.advance(14 * MINUTE)
    expect(await sweepBacklog()).toEqual({ queries: 1, deletions: 1, reads: 1 })
    clock.advance(MINUTE)
    expect(await sweepBacklog()).toEqual({ queries: 4, deletions: 4, reads: 1 })
  })

  it('archives each row once, and before it is deleted, while reads and deletions are throttled', async () => {
    const { sweepBacklog, sweep, store, archived } = setUp()
    const tooEarly: unknown[] = []
    store.onLookUp = (keys) => keys.slice(60)
    store.fail(({ key }) => {
      if (!archived.includes(key.sort ?? '')) tooEarly.push(key)
      return store.applied.length % 3 === 0
    })
    await sweepBacklog()
    expect(store.items.size).toBe(320)
    await sweep()
    expect(tooEarly).toEqual([])
    expect([archived.length, new Set(archived).size, store.items.size]).toEqual([800, 800, 0])
  })
})
