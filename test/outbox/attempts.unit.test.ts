import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { defineEvent, mayHaveCommitted, OutboxError, type Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { FakeClock } from '../support/fake-clock.js'
import { canceled, setUpOutbox } from '../support/mocked-outbox.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const paid = defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: z.object({}) })
const overtaken = () => canceled('ConditionalCheckFailed', 'None')

function paying() {
  let run = 0
  return vi.fn((tx: Transaction) => {
    run += 1
    tx.put({ Item: { pk: 'ORDER#1', sk: 'ORDER', run } })
    tx.publish(paid.create({ aggregateId: '1', data: {} }))
    return run
  })
}

describe('with `attempts`, work runs again', () => {
  it('after a failed condition, with a new transaction and a growing, random wait', async () => {
    const { outbox, dynamodb, requests, waits } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejectsOnce(overtaken()).rejectsOnce(overtaken()).resolves({})
    const work = paying()
    expect(await outbox.transact(work, { attempts: 3 })).toBe(3)
    expect(requests().map(({ items }) => [items.length, items[0]?.Put?.Item?.['run']])).toEqual([
      [2, 1],
      [2, 2],
      [2, 3],
    ])
    expect(new Set(requests().map(({ token }) => token)).size).toBe(3)
    expect(waits).toEqual([37.5, 75])
    expect(() => work.mock.calls[0]?.[0].publish()).toThrow('has ended')
  })

  it.each([
    ['CONDITION_FAILED', overtaken],
    ['CONFLICT', () => canceled('TransactionConflict', 'None')],
  ])('until the last attempt, whose %s is thrown', async (code, error) => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(error())
    const work = paying()
    await expect(outbox.transact(work, { attempts: 4 })).rejects.toMatchObject({
      code,
      details: { action: 0 },
    })
    expect(work).toHaveBeenCalledTimes(4)
  })

  it('and may then decide to throw', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(overtaken())
    const refusal = new Error('already paid')
    const work = vi.fn().mockImplementationOnce(paying()).mockRejectedValue(refusal)
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toBe(refusal)
    expect(work).toHaveBeenCalledTimes(2)
  })

  it("and a repeat gets the last run's result", async () => {
    const { outbox, failNext, events } = recordOutbox({ clock: new FakeClock() })
    failNext(new OutboxError('CONDITION_FAILED', 'Someone was faster'))
    const [work, options] = [paying(), { attempts: 2, idempotency: { key: 'a', input: 1 } }]
    expect([await outbox.transact(work, options), await outbox.transact(work, options)]).toEqual([2, 2])
    expect(events).toHaveLength(1)
  })
})

describe('work does not run again', () => {
  it('after a commit that may have happened, even if a condition then fails', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    const inProgress = Object.assign(new Error('still running'), { name: 'TransactionInProgressException' })
    dynamodb.on(TransactWriteCommand).rejectsOnce(inProgress).rejectsOnce(overtaken()).resolves({})
    const work = paying()
    const error = await outbox.transact(work, { attempts: 5 }).catch((thrown) => thrown)
    expect([error.code, mayHaveCommitted(error), work.mock.calls.length]).toEqual([
      'CONDITION_FAILED',
      true,
      1,
    ])
  })

  it.each([
    ['a duplicate event', canceled('None', 'ConditionalCheckFailed')],
    ['throttling', canceled('ThrottlingError', 'None')],
    ['a timeout', new Error('no response')],
  ])('after %s', async (_, error) => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(error)
    const work = paying()
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toThrow()
    expect(work).toHaveBeenCalledOnce()
  })

  it('after a failed condition in a transaction of its own', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(overtaken())
    const work = vi.fn(() => outbox.transact(paying()))
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    expect(work).toHaveBeenCalledOnce()
  })

  it('by default, and the commit is the only call', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(overtaken())
    await expect(outbox.transact(paying())).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    expect(dynamodb.calls()).toHaveLength(1)
  })
})

describe('the second argument', () => {
  it('may be the index that `map` passes', async () => {
    const { outbox, events } = recordOutbox()
    await Promise.all([paying(), paying()].map(outbox.transact.bind(outbox)))
    expect([events.length, warnings()]).toEqual([2, []])
  })

  it.each([{ idempotencyKey: 'a' }, 'a key', Promise.resolve({})])(
    'gets a warning for %o',
    async (options) => {
      const { outbox, events } = recordOutbox()
      await outbox.transact(paying(), options as object)
      expect([events.length, warnings()]).toEqual([1, [expect.stringContaining('OUTBOX_UNKNOWN_OPTION')]])
    },
  )

  it.each<[string, object]>([
    ['attempts', { attempts: 0 }],
    ['attempts', { attempts: Number.POSITIVE_INFINITY }],
    ['idempotency', { idempotency: 'secret' }],
    ['idempotency.key', { idempotency: { key: undefined, input: 1 } }],
    ['idempotency.key', { idempotency: { key: '', input: 1 } }],
    ['idempotency.input', { idempotency: { key: 'secret' } }],
    ['idempotency.payload', { idempotency: { key: 'secret', payload: 1 } }],
    ['idempotency.ttlSeconds', { idempotency: { key: 'secret', input: 1, ttlSeconds: Date.now() } }],
  ])('is refused for a wrong `%s`, before work runs', async (path, options) => {
    const work = paying()
    await expect(recordOutbox().outbox.transact(work, options)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path },
      message: expect.not.stringContaining('secret'),
    })
    expect(work).not.toHaveBeenCalled()
  })
})
