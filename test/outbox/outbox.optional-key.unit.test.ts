import { describe, expect, it } from 'vitest'
import type { TransactOptions } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()

async function expectCommit(result: unknown, options?: TransactOptions): Promise<void> {
  const { outbox, events } = recordOutbox()
  const returned = await outbox.transact((tx) => {
    tx.publish(payment('o-1'))
    return result
  }, options)
  expect(returned).toBe(result)
  expect(events).toHaveLength(1)
}

describe('a request without its optional idempotency key', () => {
  it.each([
    ['a Date', { secret: new Date() }],
    ['too much text', 'secret'.repeat(70_000)],
  ])('commits, and warns that a result with %s would fail with a key', async (_, result) => {
    await expectCommit(result, { idempotency: undefined })
    expect(warnings()).toEqual([expect.stringMatching(/^OUTBOX_UNSTORABLE_RESULT: .*`OrderPaid`/)])
    expect(warnings()[0]).not.toContain('secret')
  })

  it.each([undefined, { id: '1', note: undefined }])('gets no warning for the result %j', async (result) => {
    await expectCommit(result, { idempotency: undefined })
    expect(warnings()).toEqual([])
  })
})

it.each([undefined, { attempts: 2 }])('a call with the options %j may return anything', async (options) => {
  await expectCommit(new Date(), options)
  expect(warnings()).toEqual([])
})
