import { describe, expect, it, vi } from 'vitest'
import { from, NONE, setUpRelay } from '../support/delivery/relay.js'
import { idOf } from '../support/delivery/rows.js'
import { ACCEPTED, DENIED, each, THROTTLED, UNAVAILABLE } from '../support/delivery/scripted-destination.js'

const AGGREGATES = [...'abcdefghijklmnopqrst']
/** 600 events: 30 of each aggregate, taking turns. */
const IDS = Array.from({ length: 30 }, (_, number) => AGGREGATES.map((name) => `${name}${number}`)).flat()
const ofAggregate = (ids: string[], name: string) => ids.filter((id) => id.startsWith(name))

describe('a large batch', () => {
  it('is sent once, with each aggregate in order', async () => {
    const world = setUpRelay()
    expect(await world.handle(world.write(IDS))).toEqual(NONE)
    for (const name of AGGREGATES) expect(ofAggregate(world.sent(), name)).toEqual(ofAggregate(IDS, name))
  })

  it('is marked while it is sent, so that a crash repeats only some of it', async () => {
    const world = setUpRelay()
    let mostUnmarked = 0
    world.answer = (events, tries) => {
      const unmarked = world.sent().filter((id) => world.state(id) !== 'PUBLISHED/-')
      mostUnmarked = Math.max(mostUnmarked, unmarked.length + events.length)
      return each(() => ACCEPTED)(events, tries)
    }
    await world.handle(world.write(IDS))
    expect(mostUnmarked).toBeLessThanOrEqual(300)
  })

  it('is not read to its end during an outage', async () => {
    const world = setUpRelay({ script: { answer: () => UNAVAILABLE, healthCheck: () => DENIED } })
    const read = vi.spyOn(world.store, 'read')
    const records = world.write(IDS)
    expect(await world.handle(records)).toEqual(from(records[0]))
    expect(read.mock.calls.flatMap(([keys]) => keys).length).toBeLessThanOrEqual(300)
  })

  it('is not read to its end while the table fails', async () => {
    const world = setUpRelay()
    const read = vi.spyOn(world.store, 'read').mockRejectedValue(new Error('Throttled'))
    const records = world.write(IDS)
    expect(await world.handle(records)).toEqual(from(records[0]))
    expect(new Set(read.mock.calls.flatMap(([keys]) => keys)).size).toBeLessThanOrEqual(300)
  })

  it.each([
    ['throttling', { answer: each((event) => (idOf(event).startsWith('e') ? THROTTLED : ACCEPTED)) }],
    ['the end of the invocation', { answer: each(() => ACCEPTED), lasts: 2_000 }],
  ])('that is cut short by %s is finished from its checkpoint', async (_, script) => {
    const world = setUpRelay({ script })
    const records = world.write(IDS)
    const response = await world.handle(records)
    const firstUnsent = IDS.findIndex((id) => !world.sent().includes(id))
    expect(response).toEqual(from(records[firstUnsent]))
    world.answer = each(() => ACCEPTED)
    expect(await world.handle(records.slice(firstUnsent), 900_000)).toEqual(NONE)
    for (const name of AGGREGATES) expect(ofAggregate(world.sent(), name)).toEqual(ofAggregate(IDS, name))
  })
})
