import { NumberValue } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { OutboxError } from '../../lib/errors.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { anythingGoes } from '../support/events.js'

const thing = (aggregateId: string, data: unknown = { n: 1 }) => anythingGoes.create({ aggregateId, data })

describe('recordOutbox', () => {
  it('records the events and the other writes of a transaction', async () => {
    const { outbox, events, writes } = recordOutbox({ keys: { partitionKey: 'pk' } })
    const result = await outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', tags: ['x'] } })
      tx.update({
        Key: { pk: 'b' },
        UpdateExpression: 'ADD n :one',
        ExpressionAttributeValues: { ':one': 1 },
      })
      tx.publish(thing('1'), thing('1', { n: 2 }))
      return 'done'
    })
    expect(result).toBe('done')
    expect(events).toMatchObject([
      {
        eventType: 'AnythingGoes',
        aggregateType: 'Thing',
        aggregateId: '1',
        data: { n: 1 },
        metadata: { eventIndex: 0 },
      },
      { data: { n: 2 }, metadata: { eventIndex: 1, eventCount: 2 } },
    ])
    expect(writes).toMatchObject([
      { Put: { TableName: 'recorded', Item: { pk: 'a', tags: ['x'] } } },
      { Update: { Key: { pk: 'b' }, ExpressionAttributeValues: { ':one': 1 } } },
    ])
  })

  it('accepts `undefined` for the optional members of a write, as the SDK does', async () => {
    const { outbox, writes } = recordOutbox({ items: [{ pk: 'read', sk: 'x' }] })
    const absent = {
      ConditionExpression: undefined,
      ExpressionAttributeNames: undefined,
      ExpressionAttributeValues: undefined,
      ReturnValuesOnConditionCheckFailure: undefined,
    }
    const keyOf = (pk: string) => ({ pk, sk: 'x' })
    await outbox.transact(async (tx) => {
      await tx.get({ Key: keyOf('read') })
      tx.put({ ...absent, Item: keyOf('a') })
      tx.update({ ...absent, Key: keyOf('b'), UpdateExpression: 'REMOVE note' })
      tx.check({ ...absent, Key: keyOf('c'), ConditionExpression: 'attribute_exists(pk)' })
      tx.delete({ ...absent, Key: keyOf('read') })
    })
    expect(writes).toMatchObject([
      { Put: { TableName: 'recorded', Item: keyOf('a') } },
      { Update: { Key: keyOf('b') } },
      { ConditionCheck: { Key: keyOf('c') } },
      { Delete: { Key: keyOf('read') } },
    ])
  })

  it('uses the default of an option that is `undefined`', async () => {
    const { outbox, events } = recordOutbox({
      source: undefined,
      tableName: undefined,
      keys: undefined,
      items: undefined,
      marshallOptions: undefined,
    })
    await outbox.transact((tx) => tx.publish(thing('1')))
    expect(events[0]?.source).toBe('recorded')
  })

  it('records nothing if the work throws or the outbox refuses the transaction', async () => {
    const { outbox, events, writes } = recordOutbox()
    const publishing = (work: () => void) =>
      outbox.transact((tx) => {
        tx.put({ Item: { pk: 'a' } })
        tx.publish(thing('1'))
        work()
      })
    await expect(
      publishing(() => {
        throw new Error('no')
      }),
    ).rejects.toThrow('no')
    await expect(outbox.transact((tx) => tx.publish(thing('1', 'x'.repeat(400_000))))).rejects.toMatchObject({
      code: 'EVENT_TOO_LARGE',
    })
    expect([events, writes]).toEqual([[], []])
  })

  it('fails only the next commit after `failNext`', async () => {
    const { outbox, events, failNext } = recordOutbox()
    failNext(new OutboxError('CONFLICT', 'busy'))
    await expect(outbox.transact((tx) => tx.publish(thing('1')))).rejects.toMatchObject({ code: 'CONFLICT' })
    expect(events).toEqual([])
    await outbox.transact((tx) => tx.publish(thing('2')))
    expect(events).toMatchObject([{ aggregateId: '2' }])
  })

  it('supports other key names', async () => {
    const { outbox, events, writes } = recordOutbox({ keys: { partitionKey: 'Id' } })
    await outbox.transact((tx) => {
      tx.put({ Item: { Id: 'a' } })
      tx.publish(thing('1'))
    })
    expect([events.length, writes.length]).toEqual([1, 1])
  })

  it.each([{ PK: 'ORDER#1', SK: 'ORDER' }, { pk: 'ORDER#1' }, { id: 7 }])(
    'rejects keys other than `pk` and `sk` if you pass no `keys`: %o',
    async (Key) => {
      const { outbox, events, writes } = recordOutbox()
      const put = outbox.transact((tx) => tx.put({ Item: { ...Key, total: 5 } }))
      await expect(put).rejects.toThrow('`actions[0].Item')
      const deletion = outbox.transact((tx) => {
        tx.delete({ Key })
        tx.publish(thing('1'))
      })
      await expect(deletion).rejects.toThrow('`actions[0].Key')
      expect([writes, events]).toEqual([[], []])
    },
  )

  it('rejects an item that lacks one of the `keys` you passed', async () => {
    const { outbox } = recordOutbox({ keys: { partitionKey: 'PK', sortKey: 'SK' } })
    await expect(outbox.transact((tx) => tx.put({ Item: { PK: 'ORDER#1' } }))).rejects.toMatchObject({
      details: { path: 'actions[0].Item.SK' },
    })
  })

  it('accepts the `marshallOptions` that an error suggests', async () => {
    const Item = { pk: 'a', sk: 'a', address: { city: 'Oslo', floor: undefined } }
    await expect(recordOutbox().outbox.transact((tx) => tx.put({ Item }))).rejects.toThrow('`recordOutbox`')

    const { outbox, writes } = recordOutbox({ marshallOptions: { removeUndefinedValues: true } })
    await outbox.transact((tx) => tx.put({ Item }))
    expect(writes).toMatchObject([{ Put: { Item: { address: { city: 'Oslo' } } } }])
  })

  it('records a number that neither `number` nor `bigint` can hold', async () => {
    const { outbox, writes } = recordOutbox()
    const Item = {
      pk: 'a',
      sk: 'a',
      exact: NumberValue.from('12345678901234567890.5'),
      big: 10n ** 30n,
      small: 0.1,
    }
    await outbox.transact((tx) => tx.put({ Item }))
    expect(writes).toMatchObject([{ Put: { Item } }])
  })
})
