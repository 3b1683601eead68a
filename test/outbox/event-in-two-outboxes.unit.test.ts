import { expect, it } from 'vitest'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const warned = [expect.stringMatching(/^OUTBOX_EVENT_IN_TWO_OUTBOXES: .*`OrderPaid`.*`shop`.*`audit`/)]
const outboxes = () => ({
  shop: recordOutbox({ tableName: 'shop' }),
  audit: recordOutbox({ tableName: 'audit' }),
})

it('committing an event to a second outbox works, and warns once', async () => {
  const { shop, audit } = outboxes()
  for (const event of [payment('o-1'), payment('o-2')])
    for (const { outbox } of [shop, audit]) await outbox.transact((tx) => tx.publish(event))
  expect(audit.events).toHaveLength(2)
  expect(warnings()).toEqual(warned)
})

it('batches warn too', async () => {
  const event = payment('o-1')
  for (const { outbox } of Object.values(outboxes())) await outbox.batch().add(event).items()
  expect(warnings()).toEqual(warned)
})

it('there is no warning if the first commit failed', async () => {
  const { shop, audit } = outboxes()
  const event = payment('o-1')
  shop.failNext(new Error('No'))
  await expect(shop.outbox.transact((tx) => tx.publish(event))).rejects.toThrow('No')
  await audit.outbox.transact((tx) => tx.publish(event))
  expect(warnings()).toEqual([])
})

it('there is no warning for a second batch on the same table', async () => {
  const event = payment('o-1')
  for (const { shop } of [outboxes(), outboxes()]) await shop.outbox.batch().add(event).items()
  expect(warnings()).toEqual([])
})
