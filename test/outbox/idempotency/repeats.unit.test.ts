import { GetCommand, TransactGetCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import type { Idempotency, Outbox, Transaction } from '../../../lib/index.js'
import { recordOutbox } from '../../../lib/testing/index.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled, setUpOutbox } from '../../support/mocked-outbox.js'
import { emittedWarnings } from '../../support/output.js'

const warnings = emittedWarnings()
const request = (key = 'secret:1'): Idempotency => ({ key, input: ['pay', 'secret'] })

function paying(id: string) {
  return (tx: Transaction) => {
    tx.put({ Item: { pk: `PAYOUT#${id}`, sk: 'PAYOUT' } })
    return id
  }
}

function expectOneWarning(code: string): void {
  expect(warnings()).toEqual([expect.stringMatching(`^${code}: `)])
  expect(warnings().join()).not.toContain('secret')
}

describe('`onRepeat`', () => {
  async function pay(outbox: Outbox, id: string) {
    const onRepeat = vi.fn()
    const result = await outbox.transact(paying(id), { idempotency: request(), onRepeat })
    return { result, repeats: onRepeat.mock.calls.length }
  }

  it('is called for a repeat, and not for the first call', async () => {
    const { outbox } = recordOutbox()
    expect([await pay(outbox, 'a'), await pay(outbox, 'b')]).toEqual([
      { result: 'a', repeats: 0 },
      { result: 'a', repeats: 1 },
    ])
    expect(warnings()).toEqual([])
  })

  it('is called for all overlapping calls but the one that commits, even if their records are alike', async () => {
    const { outbox, writes } = recordOutbox({ clock: new FakeClock() })
    const calls = await Promise.all(Array.from({ length: 8 }, () => pay(outbox, 'a')))
    expect([calls.map(({ repeats }) => repeats).sort(), writes.length]).toEqual([[0, 1, 1, 1, 1, 1, 1, 1], 1])
  })

  it.each([
    ['its own', 'a', {}, 0],
    ["another call's, with another result", 'b', {}, 1],
    ["another call's, from another time", 'a', { obValidUntil: '2099-01-01T00:00:00.000Z' }, 1],
  ])('is right if the response is lost, and the record is %s', async (_, result, difference, repeats) => {
    const { outbox, dynamodb, requests } = setUpOutbox()
    dynamodb.on(GetCommand).resolves({})
    await pay(outbox, result)
    const Item = { ...requests()[0]?.items.at(-1)?.Put?.Item, ...difference }
    dynamodb.on(TransactWriteCommand).rejects(new Error('no response'))
    dynamodb.on(TransactGetCommand).resolves({ Responses: [{ Item }] })
    expect(await pay(outbox, 'a')).toEqual({ result, repeats })
  })

  it('is not called without a key, for other input, or if the call fails', async () => {
    const { outbox, failNext } = recordOutbox()
    const onRepeat = vi.fn()
    for (const id of ['a', 'b']) await outbox.transact(paying(id), { idempotency: undefined, onRepeat })
    failNext(canceled('ConditionalCheckFailed', 'None'))
    await expect(outbox.transact(paying('a'), { idempotency: request(), onRepeat })).rejects.toThrow()
    await pay(outbox, 'a')
    const idempotency = { ...request(), input: 'other' }
    await expect(outbox.transact(paying('a'), { idempotency, onRepeat })).rejects.toThrow(
      'that earlier request did commit',
    )
    expect(onRepeat).not.toHaveBeenCalled()
  })

  it('is awaited, and `transact` throws its error', async () => {
    const { outbox } = recordOutbox()
    await pay(outbox, 'a')
    const onRepeat = vi.fn().mockRejectedValue(new Error('seen before'))
    await expect(outbox.transact(paying('a'), { idempotency: request(), onRepeat })).rejects.toThrow(
      'seen before',
    )
    expect(onRepeat).toHaveBeenCalledOnce()
  })
})

describe('one `idempotency` object', () => {
  it('for two transactions gets a warning', async () => {
    const { outbox, writes } = recordOutbox()
    const idempotency = request()
    for (const id of ['a', 'b', 'c']) await outbox.transact(paying(id), { idempotency })
    expect(writes).toHaveLength(1)
    expectOneWarning('HINT_KEY_FOR_TWO_TRANSACTIONS')
  })

  it('for two transactions at the same time gets a warning', async () => {
    const { outbox } = recordOutbox()
    const idempotency = request()
    await Promise.all(['a', 'b'].map((id) => outbox.transact(paying(id), { idempotency })))
    expectOneWarning('HINT_KEY_FOR_TWO_TRANSACTIONS')
  })

  it('can repeat the same work', async () => {
    const { outbox } = recordOutbox()
    const [work, idempotency] = [paying('a'), request()]
    for (const _ of [1, 2]) await outbox.transact(work, { idempotency })
    expect(warnings()).toEqual([])
  })

  it('can be used again after a failure, in another outbox, with another key, and after it has expired', async () => {
    const clock = new FakeClock()
    const { outbox, writes, failNext } = recordOutbox({ clock })
    const idempotency = { ...request(), ttlSeconds: 1 }
    failNext(new Error('no response'))
    await expect(outbox.transact(paying('a'), { idempotency })).rejects.toThrow()
    await outbox.transact(paying('a'), { idempotency })
    await recordOutbox().outbox.transact(paying('b'), { idempotency })
    clock.advance(1000)
    await outbox.transact(paying('c'), { idempotency })
    await outbox.transact(paying('d'), { idempotency: request('secret:2') })
    idempotency.key = 'secret:2'
    await outbox.transact(paying('d'), { idempotency })
    expect([writes.length, warnings()]).toEqual([3, []])
  })
})
