import { GetItemCommand } from '@aws-sdk/client-dynamodb'
import { describe, expect, it } from 'vitest'
import { describeRecord, setUpTable } from './set-up-table.js'

describe('a replica in another Region', () => {
  it('writes stream records without recording an API call', async () => {
    const { cloud, client, TableName, records } = await setUpTable()
    const replica = cloud.replica('Table')
    await replica.put({ pk: 'a', sk: '1', n: 1, tags: new Set(['x']), bytes: new Uint8Array([1, 2]) })
    await replica.put({ pk: 'a', sk: '1', n: 2 })
    await replica.delete({ pk: 'a', sk: '1' })
    expect(cloud.calls()).toEqual([])
    const logged = await records()
    expect(logged.map(describeRecord)).toEqual(['INSERT a/1', 'MODIFY a/1', 'REMOVE a/1'])
    expect(logged[0]?.dynamodb?.NewImage).toMatchObject({ n: { N: '1' }, tags: { SS: ['x'] } })
    expect(logged[2]?.userIdentity).toBeUndefined()
    const Key = { pk: { S: 'a' }, sk: { S: '1' } }
    expect((await client.send(new GetItemCommand({ TableName, Key }))).Item).toBeUndefined()
  })

  it('can merge several changes of an item into one record', async () => {
    const { cloud, records } = await setUpTable({ shards: 1 })
    const replica = cloud.replica('Shop/Outbox/Table')
    await replica.put({ pk: 'old', sk: '1', n: 1 })
    await replica.write(
      [
        { put: { pk: 'a', sk: '1', n: 1 } },
        { put: { pk: 'a', sk: '1', n: 2 } },
        { put: { pk: 'old', sk: '1', n: 2 } },
        { delete: { pk: 'old', sk: '1' } },
        { put: { pk: 'gone', sk: '1' } },
        { delete: { pk: 'gone', sk: '1' } },
      ],
      { coalesce: true },
    )
    const logged = (await records()).filter(({ dynamodb }) => dynamodb?.NewImage?.['n']?.N !== '1')
    expect(logged.map(describeRecord).sort()).toEqual(['INSERT a/1', 'REMOVE old/1'])
    expect(logged.find(({ eventName }) => eventName === 'REMOVE')?.dynamodb?.OldImage?.['n']).toEqual({
      N: '1',
    })
  })

  it('refuses an item without its full key', async () => {
    const { cloud } = await setUpTable()
    await expect(cloud.replica('Table').put({ pk: 'a' })).rejects.toThrow('Expected `sk` to be in every item')
  })
})
