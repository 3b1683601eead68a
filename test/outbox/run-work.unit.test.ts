import { GetCommand, TransactGetCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { defineEvent, mayHaveCommitted, OutboxError, type Transaction } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { FakeClock } from '../support/fake-clock.js'
import { canceled, setUpOutbox } from '../support/mocked-outbox.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'

capturedOutput()
emittedWarnings()
const paid = defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: z.object({}) })
const conditionFailed = () => canceled('ConditionalCheckFailed', 'None')

function makeWork() {
  let run = 0
  return vi.fn((tx: Transaction) => {
    run += 1
    tx.put({ Item: { pk: 'ORDER#1', sk: 'ORDER', run } })
    tx.publish(paid.create({ aggregateId: '1', data: {} }))
    return run
  })
}

describe('`transact` with `attempts`', () => {
  it('runs the work again after a failed condition, with a new transaction and a growing, random wait', async () => {
    const { outbox, dynamodb, requests, waits } = setUpOutbox()
    dynamodb
      .on(TransactWriteCommand)
      .rejectsOnce(conditionFailed())
      .rejectsOnce(conditionFailed())
      .resolves({})
    const work = makeWork()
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
    ['CONDITION_FAILED', conditionFailed],
    ['CONFLICT', () => canceled('TransactionConflict', 'None')],
  ])("throws the last attempt's %s", async (code, error) => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(error())
    const work = makeWork()
    await expect(outbox.transact(work, { attempts: 4 })).rejects.toMatchObject({
      code,
      details: { action: 0 },
    })
    expect(work).toHaveBeenCalledTimes(4)
  })

  it('stops if the work throws in a later attempt', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(conditionFailed())
    const refusal = new Error('already paid')
    const work = vi.fn().mockImplementationOnce(makeWork()).mockRejectedValue(refusal)
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toBe(refusal)
    expect(work).toHaveBeenCalledTimes(2)
  })

  it("stores the last attempt's result for a repeated request", async () => {
    const { outbox, failNext, events } = recordOutbox({ clock: new FakeClock() })
    failNext(new OutboxError('CONDITION_FAILED', 'Someone was faster'))
    const [work, options] = [makeWork(), { attempts: 2, idempotency: { key: 'a', input: 1 } }]
    expect([await outbox.transact(work, options), await outbox.transact(work, options)]).toEqual([2, 2])
    expect(events).toHaveLength(1)
  })
})

describe('`transact` does not run the work again', () => {
  it('after a commit that may have happened, even if a condition then fails', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    const inProgress = Object.assign(new Error('still running'), { name: 'TransactionInProgressException' })
    dynamodb.on(TransactWriteCommand).rejectsOnce(inProgress).rejectsOnce(conditionFailed()).resolves({})
    const work = makeWork()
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
    const work = makeWork()
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toThrow()
    expect(work).toHaveBeenCalledOnce()
  })

  it('after a failed condition in a nested transaction', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(conditionFailed())
    dynamodb.on(GetCommand).resolves({})
    dynamodb.on(TransactGetCommand).resolves({ Responses: [{}] })
    const work = vi.fn(() => outbox.transact(makeWork(), { idempotency: { key: 'inner', input: 1 } }))
    await expect(outbox.transact(work, { attempts: 5 })).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    expect(work).toHaveBeenCalledOnce()
  })

  it('without `attempts`, and makes only one call', async () => {
    const { outbox, dynamodb } = setUpOutbox()
    dynamodb.on(TransactWriteCommand).rejects(conditionFailed())
    await expect(outbox.transact(makeWork())).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
    expect(dynamodb.calls()).toHaveLength(1)
  })
})
