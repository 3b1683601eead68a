import { expect, it } from 'vitest'
import { type Outbox, on } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const nested = [expect.stringMatching(/^OUTBOX_NESTED_TRANSACTION: .*`tx\.publish`/)]
const publish = (outbox: Outbox) => outbox.transact((tx) => tx.publish(payment('o-2')))

it('an inner `transact` commits even if the outer one fails, and warns once', async () => {
  const { outbox, events } = recordOutbox()
  const done = outbox.transact(async () => {
    await publish(outbox)
    await publish(outbox)
    throw new Error('No')
  })
  await expect(done).rejects.toThrow('No')
  expect(events).toHaveLength(2)
  expect(warnings()).toEqual(nested)
})

it.each([true, false])(
  '`transact` warns inside a transactional inbox (with an outbox: %s)',
  async (hasOutbox) => {
    const { deliver } = recordConsumer((outbox) => ({
      inbox: { effects: 'transaction', outbox: hasOutbox ? outbox : undefined },
      events: [on(orderPaid, () => publish(outbox))],
    }))
    await deliver(payment('o-1'))
    expect(warnings()).toEqual(nested)
  },
)

it('`tx.publish` in a transactional inbox publishes once despite a retry, without a warning', async () => {
  const { deliver, events, failNext } = recordConsumer((outbox) => ({
    inbox: { effects: 'transaction', outbox },
    events: [on(orderPaid, (_, tx) => tx.publish(payment('o-2')))],
  }))
  const event = payment('o-1')
  failNext(new Error('No'))
  await expect(deliver(event)).rejects.toThrow('No')
  await deliver(event, event)
  expect(events).toHaveLength(1)
  expect(warnings()).toEqual([])
})

it('`transact` does not warn in parallel with another one, or after the outer one has ended', async () => {
  const { outbox, events } = recordOutbox()
  let later: Promise<void> | undefined
  const outer: Promise<void> = outbox.transact(async () => {
    await Promise.resolve()
    later = outer.then(() => publish(outbox))
  })
  await Promise.all([outer, publish(outbox)])
  await later
  expect(events).toHaveLength(2)
  expect(warnings()).toEqual([])
})

it('`enqueue` in an inbox without an outbox says what is missing', async () => {
  const { deliver } = recordConsumer((outbox) => ({
    inbox: { effects: 'transaction' },
    events: [on(orderPaid, () => outbox.enqueue(payment('o-2')))],
  }))
  await expect(deliver(payment('o-1'))).rejects.toMatchObject({
    code: 'NO_TRANSACTION',
    message: expect.stringContaining('`inbox.outbox`'),
  })
})
