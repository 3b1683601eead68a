import { mkdtemp, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { defineConsumer } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

let directory: string
/** `recordOutbox` from a second copy of the package. */
let recordOtherOutbox: typeof recordOutbox

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'outbox-copy-'))
  const outfile = join(directory, 'copy.cjs')
  await build({ entryPoints: ['lib/testing/record-outbox.ts'], bundle: true, platform: 'node', outfile })
  recordOtherOutbox = createRequire(import.meta.url)(outfile).recordOutbox
})
afterAll(() => rm(directory, { recursive: true }))

it("an outbox from another copy of the package inherits from the consumer's event", async () => {
  const { outbox, events } = recordOtherOutbox({ contextKeys: ['tenant'] })
  const context = { tenant: 'acme' }
  const cause = orderPaid.create({ aggregateId: 'o-1', context, data: { cents: 1, currency: 'EUR' } })
  const handle = () => outbox.transact((tx) => tx.publish(payment('o-2')))
  const payments = defineConsumer('Payments', { events: [orderPaid], effects: 'repeatable' })
  await recordConsumer(payments, { OrderPaid: handle }).deliver(cause)
  expect(events).toMatchObject([{ metadata: { context, causationId: cause.eventId } }])
})

it.each([
  ['the same copy', () => recordOutbox()],
  ['another copy', () => recordOtherOutbox()],
])('`enqueue` on a second Outbox object from %s names the real cause', async (_, record) => {
  const second = record().outbox
  await expect(recordOutbox().outbox.transact(() => second.enqueue(payment('o-1')))).rejects.toMatchObject({
    code: 'NO_TRANSACTION',
    message: expect.stringMatching(/another `Outbox` object.*Share one/),
  })
})

it("a `transact` without a key inside another copy's transaction is refused", async () => {
  const inner = () => recordOtherOutbox().outbox.transact((tx) => tx.publish(payment('o-1')))
  await expect(recordOutbox().outbox.transact(inner)).rejects.toMatchObject({ code: 'NO_TRANSACTION' })
})
