import { describe, expect, it } from 'vitest'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const warned = [expect.stringMatching(/^OUTBOX_EVENT_IN_TWO_OUTBOXES: .*`OrderPaid`.*`shop`.*`audit`/)]
const outboxes = () => ({
  shop: recordOutbox({ tableName: 'shop' }),
  audit: recordOutbox({ tableName: 'audit' }),
})

describe('an event in two outboxes', () => {
  it('is committed to both, with one warning', async () => {
    const { shop, audit } = outboxes()
    for (const event of [payment('o-1'), payment('o-2')])
      for (const { outbox } of [shop, audit]) await outbox.transact((tx) => tx.publish(event))
    expect(audit.events).toHaveLength(2)
    expect(warnings()).toEqual(warned)
  })

  it('causes the warning in batches too', async () => {
    const event = payment('o-1')
    for (const { outbox } of Object.values(outboxes())) await outbox.batch().add(event).items()
    expect(warnings()).toEqual(warned)
  })

  it('causes no warning if the first commit failed', async () => {
    const { shop, audit } = outboxes()
    const event = payment('o-1')
    shop.failNext(new Error('No'))
    await expect(shop.outbox.transact((tx) => tx.publish(event))).rejects.toThrow('No')
    await audit.outbox.transact((tx) => tx.publish(event))
    expect(warnings()).toEqual([])
  })

  it('causes no warning for a second batch on the same table', async () => {
    const event = payment('o-1')
    for (const { shop } of [outboxes(), outboxes()]) await shop.outbox.batch().add(event).items()
    expect(warnings()).toEqual([])
  })
})
