import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startCloud } from '../../support/start-cloud.js'
import { TABLE } from '../../support/templates.js'
import { workloadResources } from '../../support/workload-template.js'

const key = (id: string) => ({ pk: { S: id }, sk: { S: id } })
const put = (id: string) => ({ PutRequest: { Item: key(id) } })

async function setUp() {
  const cloud = await startCloud({ ...workloadResources(), Other: { ...TABLE, Metadata: {} } })
  const db = new DynamoDB({ ...cloud.clientConfig, maxAttempts: 1 })
  onTestFinished(() => db.destroy())
  const arnOf = (table: string) => `arn:aws:dynamodb:${cloud.region}:${cloud.accountId}:table/${table}`
  const name = cloud.physicalId('Table')
  const storedIds = async () => (await db.scan({ TableName: name })).Items?.map(({ pk }) => pk?.S).sort()
  return { cloud, db, name, arn: arnOf(name), other: cloud.physicalId('Other'), arnOf, storedIds }
}

describe("a table's ARN in place of its name", () => {
  it('works in the calls on items', async () => {
    const { db, arn: TableName, storedIds } = await setUp()
    await db.putItem({ TableName, Item: key('a') })
    await db.updateItem({ TableName, Key: key('b') })
    await db.deleteItem({ TableName, Key: key('a') })
    const query = { KeyConditionExpression: 'pk = :b', ExpressionAttributeValues: { ':b': { S: 'b' } } }
    expect(await db.getItem({ TableName, Key: key('b') })).toMatchObject({ Item: key('b') })
    expect(await db.query({ TableName, ...query })).toMatchObject({ Items: [key('b')] })
    expect(await db.scan({ TableName, IndexName: 'by-owner' })).toMatchObject({ Items: [] })
    expect(await storedIds()).toEqual(['b'])
  })

  it('works in transactions, also beside the name', async () => {
    const { db, name, arn: TableName, storedIds } = await setUp()
    await db.transactWriteItems({
      TransactItems: [
        { Put: { TableName, Item: key('a') } },
        { Put: { TableName: name, Item: key('b') } },
        { Delete: { TableName, Key: key('c') } },
        { ConditionCheck: { TableName, Key: key('d'), ConditionExpression: 'attribute_not_exists(pk)' } },
      ],
    })
    const read = await db.transactGetItems({ TransactItems: [{ Get: { TableName, Key: key('a') } }] })
    expect(read.Responses).toEqual([{ Item: key('a') }])
    expect(await storedIds()).toEqual(['a', 'b'])
  })

  it('works in the calls on tables', async () => {
    const { db, arnOf } = await setUp()
    const TableName = arnOf('stock')
    await db.createTable({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
    })
    await db.updateTable({
      TableName,
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' },
    })
    await db.updateTimeToLive({ TableName, TimeToLiveSpecification: { Enabled: true, AttributeName: 'ttl' } })
    expect((await db.describeTimeToLive({ TableName })).TimeToLiveDescription?.AttributeName).toBe('ttl')
    expect((await db.describeTable({ TableName })).Table).toMatchObject({
      TableName: 'stock',
      TableArn: TableName,
      StreamSpecification: { StreamViewType: 'KEYS_ONLY' },
    })
    await db.deleteTable({ TableName })
    expect((await db.listTables()).TableNames).not.toContain('stock')
  })

  it("is the key of that table in a batch's response", async () => {
    const { db, arn, other } = await setUp()
    await db.batchWriteItem({ RequestItems: { [arn]: [put('a')], [other]: [put('b')] } })
    const { Responses } = await db.batchGetItem({
      RequestItems: { [arn]: { Keys: [key('a')] }, [other]: { Keys: [key('b')] } },
    })
    expect(Responses).toEqual({ [arn]: [key('a')], [other]: [key('b')] })
  })

  it('is repeated in the consumed capacity', async () => {
    const { db, arn, other } = await setUp()
    const asked = { ReturnConsumedCapacity: 'TOTAL' } as const
    const single = await db.putItem({ TableName: arn, Item: key('a'), ...asked })
    const batch = await db.batchWriteItem({
      RequestItems: { [arn]: [put('b')], [other]: [put('b')] },
      ...asked,
    })
    expect(single.ConsumedCapacity?.TableName).toBe(arn)
    expect(batch.ConsumedCapacity?.map(({ TableName }) => TableName).sort()).toEqual([arn, other].sort())
  })

  it("puts the write into the table's stream", async () => {
    const { cloud, db, arn: TableName } = await setUp()
    const streams = new DynamoDBStreams(cloud.clientConfig)
    onTestFinished(() => streams.destroy())
    await db.transactWriteItems({ TransactItems: [{ Put: { TableName, Item: key('a') } }] })
    const StreamArn = (await streams.listStreams({ TableName })).Streams?.[0]?.StreamArn
    const shards = (await streams.describeStream({ StreamArn })).StreamDescription?.Shards ?? []
    const keys = []
    for (const { ShardId } of shards) {
      const start = await streams.getShardIterator({ StreamArn, ShardId, ShardIteratorType: 'TRIM_HORIZON' })
      const { Records = [] } = await streams.getRecords({ ShardIterator: start.ShardIterator })
      keys.push(...Records.map(({ dynamodb }) => dynamodb?.Keys))
    }
    expect(keys).toEqual([key('a')])
  })

  it("gets the permissions of the caller's role", async () => {
    const { cloud, arn: TableName } = await setUp()
    const reader = new DynamoDB(await cloud.clientConfigAs('Shop/Reader'))
    onTestFinished(() => reader.destroy())
    await reader.getItem({ TableName, Key: key('a') })
    await expect(reader.putItem({ TableName, Item: key('a') })).rejects.toThrow(`resource: ${TableName} `)
  })

  it('is hit by a fault that names the table, and the spies see what the caller sent', async () => {
    const { cloud, db, arn, storedIds } = await setUp()
    cloud.faults.inject({
      service: 'dynamodb',
      operation: 'BatchWriteItem',
      resource: 'Table',
      kind: 'partial',
      entries: [1],
      times: 1,
    })
    const RequestItems = { [arn]: [put('a'), put('b')] }
    expect((await db.batchWriteItem({ RequestItems })).UnprocessedItems).toEqual({ [arn]: [put('b')] })
    expect(await storedIds()).toEqual(['a'])
    expect(cloud.calls({ operation: 'BatchWriteItem' })).toMatchObject([
      { input: { RequestItems }, consumedCapacity: { writeUnits: 1 } },
    ])
  })

  it('is refused in a batch that also has the name', async () => {
    const { db, name, arn, storedIds } = await setUp()
    await expect(
      db.batchWriteItem({ RequestItems: { [arn]: [put('a')], [name]: [put('b')] } }),
    ).rejects.toThrow('by its name and by its ARN')
    expect(await storedIds()).toEqual([])
  })

  it("is refused in a PartiQL statement, and if it is another account's, another Region's or an index's", async () => {
    const { cloud, db, arn, storedIds } = await setUp()
    const Statement = `INSERT INTO "${arn}" VALUE {'pk': 'a', 'sk': 'a'}`
    await expect(db.executeStatement({ Statement })).rejects.toThrow()
    for (const TableName of [
      arn.replace(cloud.accountId, '222222222222'),
      arn.replace(cloud.region, 'ap-south-1'),
      `${arn}/index/by-owner`,
    ]) {
      await expect(db.putItem({ TableName, Item: key('a') })).rejects.toThrow()
      await expect(db.batchWriteItem({ RequestItems: { [TableName]: [put('a')] } })).rejects.toThrow()
      await expect(db.deleteTable({ TableName })).rejects.toThrow()
    }
    expect(await storedIds()).toEqual([])
  })
})
