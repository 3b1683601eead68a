import { describe, expect, it, vi } from 'vitest'
import { NO_FAILURES, retryFrom, setUpRelay } from '../support/delivery/relay.js'
import { idOf } from '../support/delivery/rows.js'
import { ACCEPTED, DENIED, each, THROTTLED, UNAVAILABLE } from '../support/delivery/scripted-destination.js'

const AGGREGATES = [...'abcdefghijklmnopqrst']
/** 600 events: 30 of each aggregate, taking turns. */
const IDS = Array.from({ length: 30 }, (_, number) => AGGREGATES.map((name) => `${name}${number}`)).flat()
const ofAggregate = (ids: string[], name: string) => ids.filter((id) => id.startsWith(name))

describe('Relay, with a large batch', () => {
  it('sends each event once, with each aggregate in order', async () => {
    const setup = setUpRelay()
    expect(await setup.handle(setup.write(IDS))).toEqual(NO_FAILURES)
    for (const name of AGGREGATES) expect(ofAggregate(setup.sent(), name)).toEqual(ofAggregate(IDS, name))
  })

  it('marks rows while it sends, so that a crash repeats only some events', async () => {
    const setup = setUpRelay()
    let mostUnmarked = 0
    setup.answer = (events, tries) => {
      const unmarked = setup.sent().filter((id) => setup.state(id) !== 'PUBLISHED')
      mostUnmarked = Math.max(mostUnmarked, unmarked.length + events.length)
      return each(() => ACCEPTED)(events, tries)
    }
    await setup.handle(setup.write(IDS))
    expect(mostUnmarked).toBeLessThanOrEqual(300)
  })

  it('stops reading rows during an outage', async () => {
    const setup = setUpRelay({ script: { answer: () => UNAVAILABLE, healthCheck: () => DENIED } })
    const read = vi.spyOn(setup.store, 'read')
    const records = setup.write(IDS)
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(read.mock.calls.flatMap(([keys]) => keys).length).toBeLessThanOrEqual(300)
  })

  it('stops reading rows while the table fails', async () => {
    const setup = setUpRelay()
    const read = vi.spyOn(setup.store, 'read').mockRejectedValue(new Error('Throttled'))
    const records = setup.write(IDS)
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(new Set(read.mock.calls.flatMap(([keys]) => keys)).size).toBeLessThanOrEqual(300)
  })

  it.each([
    ['throttling', { answer: each((event) => (idOf(event).startsWith('e') ? THROTTLED : ACCEPTED)) }],
    ['the end of the invocation', { answer: each(() => ACCEPTED), lasts: 2_000 }],
  ])('finishes from the checkpoint after it was cut short by %s', async (_, script) => {
    const setup = setUpRelay({ script })
    const records = setup.write(IDS)
    const response = await setup.handle(records)
    const firstUnsent = IDS.findIndex((id) => !setup.sent().includes(id))
    expect(response).toEqual(retryFrom(records[firstUnsent]))
    setup.answer = each(() => ACCEPTED)
    expect(await setup.handle(records.slice(firstUnsent), 900_000)).toEqual(NO_FAILURES)
    for (const name of AGGREGATES) expect(ofAggregate(setup.sent(), name)).toEqual(ofAggregate(IDS, name))
  })
})
