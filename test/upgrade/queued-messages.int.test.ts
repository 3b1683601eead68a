// Today's consumers take over the queues and the inboxes that each release's consumers have left.

import { describe, expect, it, vi } from 'vitest'
import { sqsEvent } from '../../lib/testing/index.js'
import { LAYOUTS } from '../support/dynamodb-engine.js'
import {
  batchOf,
  changed,
  commit,
  context,
  type Item,
  ledger,
  MINUTE,
  mailer,
  setUpFormats,
  succeeded,
  tableWith,
  unordered,
} from './set-up-formats.js'
import { STACK_RECORDINGS } from './stack-recordings.js'

const engine = setUpFormats()

describe.each(STACK_RECORDINGS)('after an upgrade from $version', (recorded) => {
  const recordedAt = Date.parse(recorded.recordedAt)

  /** Sets the clock to a minute after the recording. */
  async function setUp(stored: readonly Item[], queueArn = recorded.waiting[0]?.eventSourceARN) {
    vi.setSystemTime(recordedAt + MINUTE)
    const inbox = { ...(await tableWith(engine, stored, LAYOUTS['no sort key'])), queueArn }
    const handled: string[] = []
    return { inbox, handled, consumer: ledger(inbox, handled, { order: 'fromHere' }) }
  }

  it('held and failing events are handled once and in order, and handled ones are skipped', async () => {
    const { consumer, handled } = await setUp(recorded.ledgerInbox)
    // The held event comes first, and must not overtake the one that has failed.
    const [failed, held, first] = recorded.waiting
    await consumer({ Records: [held] }, context)
    for (const record of [...recorded.handled, failed, held, first, ...recorded.waiting])
      expect(await consumer({ Records: [record] }, context)).toEqual(succeeded)
    expect(handled).toEqual(['a3', 'a4', 'b1'])
  })

  it("an event waits behind the release's position, until the consumer has run without `order`", async () => {
    const { inbox, consumer, handled } = await setUp(recorded.ledgerInbox)
    const batchWith = async (aggregateVersion: number) => {
      const event = changed.create({ aggregateId: 'done', aggregateVersion, data: { step: 0 } })
      const { Records } = batchOf(await commit(engine, [event]))
      return { Records: Records.map((record) => ({ ...record, eventSourceARN: inbox.queueArn })) }
    }
    await consumer(await batchWith(3), context)
    expect(handled).toEqual([])
    await unordered(inbox)(await batchWith(4), context)
    vi.setSystemTime(recordedAt + 2 * MINUTE)
    await ledger(inbox, handled, { order: 'fromHere' })(await batchWith(6), context)
    expect(handled).toEqual(['done6'])
  })

  it('a message from a FIFO queue has its effect, unless the inbox says that it has had it', async () => {
    const effect = vi.fn()
    for (const [stored, calls] of [
      [recorded.mailerInbox, 0],
      [[], 1],
    ] as const) {
      const { inbox } = await setUp(stored, recorded.mailed[0]?.eventSourceARN)
      expect(await mailer(inbox, effect)({ Records: recorded.mailed }, context)).toEqual(succeeded)
      expect(effect).toHaveBeenCalledTimes(calls)
    }
  })

  it('the messages of a replay and of a redrive are handled', async () => {
    const { consumer, handled } = await setUp([])
    const Records = [...recorded.replayed, ...recorded.redriven]
    expect(await consumer({ Records }, context)).toEqual(succeeded)
    expect(handled.toSorted()).toEqual(recorded.redriven.length > 0 ? ['done1', 'rejected1'] : ['done1'])
  })

  it("a dead letter's body is handled as the event that was published", async () => {
    const { inbox } = await setUp([])
    const effect = vi.fn()
    const batch = sqsEvent(recorded.deadLetters.map(({ Body = '' }) => Body))
    expect(await mailer({ ...inbox, queueArn: undefined }, effect)(batch, context)).toEqual(succeeded)
    expect(effect).toHaveBeenCalledTimes(recorded.deadLetters.length)
    const published = recorded.published.map((detail) => JSON.parse(detail))
    for (const [{ eventId, aggregateId, aggregateVersion, data }] of effect.mock.calls)
      expect(published).toContainEqual({
        metadata: expect.objectContaining({ eventId, aggregateId, aggregateVersion }),
        data,
      })
  })
})
