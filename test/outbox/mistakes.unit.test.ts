import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent, type Transaction } from '../../lib/index.js'
import { eventBridgeEvent, recordOutbox, sqsEvent } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { thrownBy } from '../support/thrown-by.js'

const keys = { partitionKey: 'pk', sortKey: 'sk' }
const Key = { pk: 'a', sk: 'b' }

describe('an action that DynamoDB would reject', () => {
  it.each<[string, (tx: Transaction) => void]>([
    ['Item', (tx) => tx.put(Key as never)],
    ['Item', (tx) => tx.put(undefined as never)],
    ['Key', (tx) => tx.delete(Key as never)],
    ['UpdateExpression', (tx) => tx.update({ Key } as never)],
    ['ConditionExpression', (tx) => tx.check({ Key } as never)],
    ['Item.sk', (tx) => tx.put({ Item: { pk: 'a' } })],
    ['Item.pk', (tx) => tx.put({ Item: { ...Key, pk: '' } })],
    ['Key.sk', (tx) => tx.delete({ Key: { ...Key, sk: 7 } })],
    ['Key.total', (tx) => tx.delete({ Key: { ...Key, total: 7 } })],
  ])('is refused with the path %s, and nothing is written (%#)', async (path, work) => {
    const { outbox, writes } = recordOutbox({ keys })
    const done = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'first', sk: 'first' } })
      work(tx)
    })
    await expect(done).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: `actions[1].${path}` },
    })
    expect(writes).toEqual([])
  })

  it('is not refused for another table, whose keys are unknown', async () => {
    const { outbox, writes } = recordOutbox({ keys })
    await outbox.transact((tx) => tx.put({ TableName: 'other', Item: { id: 7 } }))
    expect(writes).toHaveLength(1)
  })
})

describe('half an emoji', () => {
  const half = 'a😀'.slice(0, 2)
  const options = { version: 1, aggregateType: 'Order', schema: z.any() }

  it.each<[string, string, (text: string) => unknown]>([
    ['aggregateId', 'INVALID_EVENT', (text) => payment(text)],
    ['type', 'INVALID_EVENT', (text) => defineEvent(text, options)],
    ['aggregateType', 'INVALID_EVENT', (aggregateType) => defineEvent('A', { ...options, aggregateType })],
    ['source', 'INVALID_CONFIGURATION', (source) => recordOutbox({ source })],
  ])('is rejected in %s, and a whole one is not', (path, code, use) => {
    expect(thrownBy(() => use(half))).toMatchObject({ code, details: { path } })
    expect(() => use('a😀')).not.toThrow()
  })
})

it('eventBridgeEvent and sqsEvent name an invalid argument', () => {
  expect(() => eventBridgeEvent(orderPaid as never)).toThrow('Expected `event` to be what `create`')
  expect(() => sqsEvent(eventBridgeEvent(payment('o-1')) as never)).toThrow(
    'Expected `bodies` to be an array',
  )
})
