import { randomUUID } from 'node:crypto'
import {
  BatchExecuteStatementCommand,
  DeleteItemCommand,
  DescribeTableCommand,
  ExecuteTransactionCommand,
  TransactWriteItemsCommand,
} from '@aws-sdk/client-dynamodb'
import { describe, expect, it } from 'vitest'
import { describeRecord, setUpTable, type TableSetup } from './set-up-table.js'

const names = Array.from({ length: 12 }, (_, n) => String(n).padStart(2, '0'))

async function transact({ client, TableName }: TableSetup, pk: string, token?: string): Promise<void> {
  await client.send(
    new TransactWriteItemsCommand({
      ...(token === undefined ? {} : { ClientRequestToken: token }),
      TransactItems: names.map((sk) => ({ Put: { TableName, Item: { pk: { S: pk }, sk: { S: sk } } } })),
    }),
  )
}

describe('the stream of a table', () => {
  it('has each change of an item once and in order, and no record for a write that changes nothing', async () => {
    const { put, records, client, TableName } = await setUpTable()
    await put('a', '1', { v: { S: 'x' } })
    await put('a', '1', { v: { S: 'x' } })
    await put('a', '1', { v: { S: 'y' } })
    await client.send(new DeleteItemCommand({ TableName, Key: { pk: { S: 'a' }, sk: { S: '1' } } }))
    expect((await records()).map(describeRecord)).toEqual(['INSERT a/1', 'MODIFY a/1', 'REMOVE a/1'])
  })

  it('shuffles the records of TransactWriteItems and ExecuteTransaction', async () => {
    const setup = await setUpTable({ shards: 1, delayedTransactions: 0 })
    const { client, TableName, records } = setup
    await transact(setup, 'items')
    await client.send(
      new ExecuteTransactionCommand({
        TransactStatements: names.map((sk) => ({
          Statement: `INSERT INTO "${TableName}" VALUE {'pk': ?, 'sk': ?}`,
          Parameters: [{ S: 'statements' }, { S: sk }],
        })),
      }),
    )
    const logged = (await records()).map(describeRecord)
    for (const pk of ['items', 'statements']) {
      const made = names.map((sk) => `INSERT ${pk}/${sk}`)
      const here = logged.filter((one) => one.includes(pk))
      expect(here).not.toEqual(made)
      expect([...here].sort()).toEqual(made)
    }
  })

  it('keeps the order of each item across batches of statements', async () => {
    const { client, TableName, put, records } = await setUpTable({ shards: 1 })
    await put('a', '1')
    await put('a', '2')
    const statement = (sk: string, value: string): { Statement: string; Parameters: { S: string }[] } => ({
      Statement: `UPDATE "${TableName}" SET v=? WHERE pk=? AND sk=?`,
      Parameters: [{ S: value }, { S: 'a' }, { S: sk }],
    })
    for (const value of ['x', 'y'])
      await client.send(
        new BatchExecuteStatementCommand({ Statements: [statement('1', value), statement('2', value)] }),
      )
    const images = (await records()).filter(({ eventName }) => eventName === 'MODIFY')
    for (const sk of ['1', '2']) {
      const values = images.filter(({ dynamodb }) => dynamodb?.Keys?.['sk']?.S === sk)
      expect(values.map(({ dynamodb }) => dynamodb?.NewImage?.['v']?.S)).toEqual(['x', 'y'])
    }
  })

  it('continues in the children of a split shard', async () => {
    const { cloud, put, records } = await setUpTable({ shards: 1 })
    await put('a', '1')
    await cloud.clock.quiet()
    expect(cloud.splitShard('Table')).toHaveLength(2)
    await put('a', '2')
    expect((await records()).map(describeRecord)).toEqual(['INSERT a/1', 'INSERT a/2'])
  })

  it('is replaced when it is switched off and on, and the old one stays readable for a day', async () => {
    const { cloud, client, TableName, put, records, switchStream } = await setUpTable()
    const before = cloud.attribute('Table', 'StreamArn')
    await put('a', '1')
    await switchStream(false)
    await put('a', '2')
    const after = await switchStream(true)
    await put('a', '3')
    expect(after).not.toBe(before)
    expect((await records(before)).map(describeRecord)).toEqual(['INSERT a/1'])
    expect((await records(after)).map(describeRecord)).toEqual(['INSERT a/3'])
    const { Table: table } = await client.send(new DescribeTableCommand({ TableName }))
    expect(table).toMatchObject({
      LatestStreamArn: after,
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_IMAGE' },
    })
    await cloud.clock.advance('25h')
    await expect(records(before)).rejects.toMatchObject({ name: 'ResourceNotFoundException' })
  })

  it('cannot be switched on twice', async () => {
    const { switchStream } = await setUpTable()
    await expect(switchStream(true)).rejects.toMatchObject({
      name: 'ValidationException',
      message: expect.stringContaining('already has an enabled stream'),
    })
  })

  it('stamps records with the virtual time, and drops them after 24 hours', async () => {
    const { cloud, put, records } = await setUpTable()
    await cloud.clock.advance('10d')
    const now = cloud.clock.now()
    await put('a', '1')
    const [record] = await records()
    const made = record?.dynamodb?.ApproximateCreationDateTime?.getTime() ?? 0
    expect(made).toBeGreaterThan(now - 1001)
    expect(made).toBeLessThanOrEqual(cloud.clock.now())
    await cloud.clock.advance('25h')
    expect(await records()).toEqual([])
  })
})

describe('a table on the virtual clock', () => {
  it('keeps its creation time when the clock moves', async () => {
    const { cloud, client, TableName } = await setUpTable()
    const creationTime = async (): Promise<number> => {
      const { Table: table } = await client.send(new DescribeTableCommand({ TableName }))
      return table?.CreationDateTime?.getTime() ?? 0
    }
    const made = await creationTime()
    expect(Math.abs(made - cloud.clock.now())).toBeLessThan(60_000)
    await cloud.clock.advance('3d')
    expect(await creationTime()).toBe(made)
  })

  it("forgets a transaction's ClientRequestToken after ten minutes", async () => {
    const setup = await setUpTable({ delayedTransactions: 0 })
    const { cloud, client, TableName, records } = setup
    const token = randomUUID()
    const remove = new DeleteItemCommand({ TableName, Key: { pk: { S: 'a' }, sk: { S: '00' } } })
    await transact(setup, 'a', token)
    await client.send(remove)
    await transact(setup, 'a', token)
    const count = async (): Promise<number> =>
      (await records()).map(describeRecord).filter((one) => one === 'INSERT a/00').length
    expect(await count()).toBe(1)
    await cloud.clock.advance('10m')
    await transact(setup, 'a', token)
    expect(await count()).toBe(2)
    await client.send(remove)
    await transact(setup, 'a', token)
    expect(await count()).toBe(2)
  })
})

it('consumed capacity is recorded for a call, but returned only if the caller asks for it', async () => {
  const { cloud, client, TableName, put } = await setUpTable()
  await put('a', '1', { v: { S: 'x'.repeat(1500) } })
  const putCall = cloud.calls().findLast(({ operation }) => operation === 'PutItem')
  expect(putCall?.consumedCapacity).toEqual({ readUnits: 0, writeUnits: 2 })
  const Key = { pk: { S: 'a' }, sk: { S: '1' } }
  const silent = await client.send(new DeleteItemCommand({ TableName, Key }))
  expect(silent.ConsumedCapacity).toBeUndefined()
  const asking = await client.send(new DeleteItemCommand({ TableName, Key, ReturnConsumedCapacity: 'TOTAL' }))
  expect(asking.ConsumedCapacity).toMatchObject({ TableName, CapacityUnits: 1 })
})
