import type { DynamoDBRecord } from 'aws-lambda'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { RETRY_BUDGET, relayTimes, SETTLE_RESERVE } from '../../lib/relay/relay.js'
import { idOf, keyOf } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  DENIED,
  each,
  INTERNAL,
  MALFORMED,
  REFUSED,
  THROTTLED,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import { START } from '../support/fake-clock.js'
import { NO_FAILURES, retryFrom, setUpRelay } from './set-up.js'

describe('Relay, when it reports the record to retry from', () => {
  it('picks the first failed record of the batch, not the smallest sequence number as text', async () => {
    const setup = setUpRelay()
    // Of the failed records 9 and 10, "10" sorts first as text.
    const records = setup.write(['a1', 'b1', 'c1', 'd1', 'e1'])
    expect(records.map(({ dynamodb }) => dynamodb?.SequenceNumber)).toEqual(['7', '8', '9', '10', '11'])
    setup.answer = each((event) => (['c1', 'd1'].includes(idOf(event)) ? THROTTLED : ACCEPTED))
    expect(await setup.handle(records)).toEqual(retryFrom(records[2]))
    expect(['a1', 'b1', 'c1', 'd1', 'e1'].map(setup.state)).toEqual([
      'PUBLISHED',
      'PUBLISHED',
      'PENDING/relay',
      'PENDING/relay',
      'PUBLISHED',
    ])
  })

  it('uses the order of the batch, even if the events were sent in another order', async () => {
    const setup = setUpRelay()
    const records = [
      ...setup.write(['a2'], { obSeq: '0000000000000002.00' }),
      ...setup.write(['a1'], { obSeq: '0000000000000001.00' }),
    ]
    setup.answer = () => UNAVAILABLE
    setup.healthCheck = () => DENIED
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
  })

  it('reports no record whose row was handed over, is dead or was deleted', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1', 'c1', 'd1', 'e1'])
    setup.store.items.delete(`${keyOf('d1').partition}\u0000d1`)
    setup.answer = each((event) => {
      if (idOf(event) === 'a1') return REFUSED
      if (idOf(event) === 'b1') return MALFORMED
      return idOf(event) === 'c1' ? INTERNAL : ACCEPTED
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(['a1', 'b1', 'c1', 'e1'].map(setup.state)).toEqual([
      'PENDING/retry',
      'DEAD/operator',
      'PENDING/retry',
      'PUBLISHED',
    ])
    expect(setup.sink.counts).toMatchObject({ EventsHandedOver: 2, EventsRejected: 1, EventsPublished: 1 })
  })

  it('logs the outcome `along` for a later event whose hand-over could not be written', async () => {
    const setup = setUpRelay({ strictOrder: true })
    const records = setup.write(['a1', 'a2'])
    setup.answer = each(() => REFUSED)
    setup.store.fail(() => true)
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(setup.sink.lines).toMatchObject([
      { level: 'warn', eventId: 'a1', outcome: 'record' },
      { level: 'warn', eventId: 'a2', outcome: 'along' },
    ])
  })

  it('reports the first record during an outage, and counts the outage once', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.answer = () => UNAVAILABLE
    setup.healthCheck = () => DENIED
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect([setup.state('a1'), setup.state('b1')]).toEqual(['PENDING/relay', 'PENDING/relay'])
    expect(setup.store.applied).toEqual([])
    expect(setup.sink.counts).toMatchObject({ Outages: 1 })
    expect(setup.sink.lines).toEqual([expect.objectContaining({ level: 'error', errorCode: DENIED.code })])
    setup.answer = each(() => ACCEPTED)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
  })
})

describe('Relay, when it cannot save an outcome', () => {
  it('retries the write without sending the event again', async () => {
    const setup = setUpRelay()
    let failures = 3
    setup.store.fail(({ key }) => key.sort === 'a1' && failures-- > 0)
    expect(await setup.handle(setup.write(['a1', 'b1']))).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 2 })
  })

  it('retries the record, and then only marks the row if the process is the same', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.store.fail(({ key }) => key.sort === 'a1')
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, MarksFailed: 1 })
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    setup.store.fail(() => false)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1'])
    expect([setup.state('a1'), setup.state('b1')]).toEqual(['PUBLISHED', 'PUBLISHED'])
  })

  it('does not retry the record if DynamoDB can never accept the write, because that would block the shard', async () => {
    const setup = setUpRelay()
    vi.spyOn(setup.store, 'apply').mockResolvedValue([
      { kind: 'failed', errorCode: 'ValidationError', permanent: true },
    ])
    expect(await setup.handle(setup.write(['a1']))).toEqual(NO_FAILURES)
    expect(setup.sink.counts).toEqual({ MarksFailed: 1 })
  })

  it('sends a new row that was written under the same key', async () => {
    const setup = setUpRelay()
    setup.store.fail(({ key }) => key.sort === 'a1')
    await setup.handle(setup.write(['a1']))
    setup.store.fail(() => false)
    await setup.handle(setup.write(['a1'], { obDue: '2026-03-01T12:30:00.000Z#anew' }))
    expect(setup.sent()).toEqual(['a1', 'a1'])
  })

  it('sends one duplicate after a cold start', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    setup.store.fail(() => true)
    await setup.handle(records)
    setup.store.fail(() => false)
    setup.restart()
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'a1'])
  })

  it('keeps the row and retries its record if the handover fails', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.answer = each((event) => (idOf(event) === 'b1' ? REFUSED : ACCEPTED))
    setup.store.fail(({ transition }) => transition === 'handOverFailed')
    expect(await setup.handle(records)).toEqual(retryFrom(records[1]))
    expect(setup.state('b1')).toBe('PENDING/relay')
  })
})

describe('the deadlines of a relay invocation', () => {
  it('allow retries for 20 s, calls until 8 s before the end, and writes until 5 s before the end', () => {
    expect([RETRY_BUDGET, SETTLE_RESERVE]).toEqual([20_000, 8_000])
    expect(relayTimes(START, 60_000)).toEqual({
      retryUntil: START + 20_000,
      sendUntil: START + 52_000,
      markUntil: START + 55_000,
    })
    expect(relayTimes(START, 10_000)).toMatchObject({ retryUntil: START + 2_000, sendUntil: START + 2_000 })
  })

  it('are never exceeded by a call or a write', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 60_000 }),
        fc.integer({ min: 0, max: 5_000 }),
        fc.constantFrom(UNAVAILABLE, 'refuse', 'throttle', 'accept'),
        async (remaining, lasts, response) => {
          const setup = setUpRelay({ script: { answer: each(() => ACCEPTED), lasts } })
          setup.answer =
            typeof response === 'object'
              ? () => response
              : each(() => (response === 'refuse' ? REFUSED : response === 'throttle' ? THROTTLED : ACCEPTED))
          const triedAt: number[] = []
          setup.store.fail(() => {
            triedAt.push(setup.clock.now())
            return true
          })
          const records = setup.write(Array.from({ length: 10 }, (_, index) => `a${index}`))
          const answer = await setup.handle(records, remaining)
          expect(answer).toEqual(retryFrom(records[0]))
          expect(Math.max(START, ...setup.destination.endedAt)).toBeLessThanOrEqual(
            START + Math.max(0, remaining - SETTLE_RESERVE),
          )
          expect(Math.max(START, ...triedAt)).toBeLessThanOrEqual(START + Math.max(0, remaining - 5_000))
        },
      ),
      { numRuns: 200 },
    )
  })

  it('make the relay retry the whole batch if there is no time to send anything', async () => {
    const setup = setUpRelay()
    const records: DynamoDBRecord[] = setup.write(['a1', 'b1'])
    expect(await setup.handle(records, 12_999)).toEqual(retryFrom(records[0]))
    expect([setup.sent(), setup.sink.counts]).toEqual([[], {}])
  })
})
