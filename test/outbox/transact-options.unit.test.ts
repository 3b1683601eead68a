import { describe, expect, it, vi } from 'vitest'
import type { Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'

const makeWork = () => vi.fn((tx: Transaction) => tx.publish(payment('o-1')))

describe('the options of `transact`', () => {
  it('accepts the index that `map` passes', async () => {
    const { outbox, events } = recordOutbox()
    await Promise.all([makeWork(), makeWork()].map(outbox.transact.bind(outbox)))
    expect(events).toHaveLength(2)
  })

  it.each<[string, unknown]>([
    ['options', { idempotencyKey: 'secret' }],
    ['options', { key: 'secret', input: 1 }],
    ['options', 'a bare secret key'],
    ['options', Promise.resolve({})],
    ['attempts', { attempts: 0 }],
    ['attempts', { attempts: Number.POSITIVE_INFINITY }],
    ['onRepeat', { onRepeat: true }],
    ['idempotency', { idempotency: 'secret' }],
    ['idempotency.key', { idempotency: { key: undefined, input: 1 } }],
    ['idempotency.key', { idempotency: { key: '', input: 1 } }],
    ['idempotency.input', { idempotency: { key: 'secret' } }],
    ['idempotency.payload', { idempotency: { key: 'secret', payload: 1 } }],
    ['idempotency.ttlSeconds', { idempotency: { key: 'secret', input: 1, ttlSeconds: Date.now() } }],
  ])('refuses an invalid `%s` before the work runs (%#)', async (path, options) => {
    const work = makeWork()
    await expect(recordOutbox().outbox.transact(work, options as object)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path },
      message: expect.not.stringContaining('secret'),
    })
    expect(work).not.toHaveBeenCalled()
  })
})
