import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb'
import {
  CreateEventSourceMappingCommand,
  type CreateEventSourceMappingCommandInput,
  DeleteEventSourceMappingCommand,
  GetEventSourceMappingCommand,
  LambdaClient,
  PutFunctionConcurrencyCommand,
  UpdateEventSourceMappingCommand,
} from '@aws-sdk/client-lambda'
import { describe, expect, it, vi } from 'vitest'
import type { StreamOptions } from '../../../../cloud/index.js'
import { startCloud } from '../../../support/start-cloud.js'
import { TABLE } from '../../../support/templates.js'
import { setUpTable } from '../../dynamodb/streams/set-up-table.js'
import { functionResource } from '../lambda-resources.js'

const SOURCE = `
  export const handler = async ({ Records: records }) => {
    for (const { eventName, dynamodb, userIdentity } of records) {
      const who = userIdentity === undefined ? '' : ' ' + JSON.stringify(userIdentity)
      console.log('got ' + eventName + ' ' + dynamodb.Keys.sk.S + who)
    }
  }`

async function setUp(streams: StreamOptions = {}) {
  const table = await setUpTable(
    streams,
    { Reader: functionResource('reader') },
    { reader: { 'index.mjs': SOURCE } },
  )
  const { cloud } = table
  const lambda = new LambdaClient({ ...cloud.clientConfig, maxAttempts: 1 })
  const get = async (UUID: string): Promise<{ State?: string; LastProcessingResult?: string }> =>
    lambda.send(new GetEventSourceMappingCommand({ UUID }))
  return {
    ...table,
    lambda,
    create: async (more: Partial<CreateEventSourceMappingCommandInput> = {}) => {
      const { UUID = '' } = await lambda.send(
        new CreateEventSourceMappingCommand({
          EventSourceArn: cloud.attribute('Table', 'StreamArn'),
          FunctionName: cloud.physicalId('Reader'),
          StartingPosition: 'TRIM_HORIZON',
          ...more,
        }),
      )
      return UUID
    },
    state: async (UUID: string) => (await get(UUID)).State,
    lastResult: async (UUID: string) => (await get(UUID)).LastProcessingResult,
    delivered: async () => {
      await cloud.clock.quiet()
      return cloud.logLines('Reader').flatMap((line) => (line.startsWith('got ') ? [line.slice(4)] : []))
    },
  }
}

describe('a new stream mapping', () => {
  it('goes from Creating to Enabled, and misses nothing from TRIM_HORIZON', async () => {
    const { cloud, put, create, state, lastResult, delivered } = await setUp()
    await put('order', '1')
    const UUID = await create()
    expect(await state(UUID)).toBe('Creating')
    await put('order', '2')
    await cloud.clock.advance('5s')
    expect([await state(UUID), await lastResult(UUID)]).toEqual(['Enabled', 'OK'])
    expect(await delivered()).toEqual(['INSERT 1', 'INSERT 2'])
  })

  it('misses records from LATEST until it is Enabled', async () => {
    const { cloud, put, create, delivered, lastResult } = await setUp()
    await put('order', '1')
    const UUID = await create({ StartingPosition: 'LATEST' })
    await put('order', '2')
    await cloud.clock.advance('5s')
    expect(await lastResult(UUID)).toBe('No records processed')
    await put('order', '3')
    expect(await delivered()).toEqual(['INSERT 3'])
  })

  it('is refused if it is a duplicate, or its starting position, stream or function is missing', async () => {
    const { create, cloud } = await setUp()
    await create()
    await expect(create()).rejects.toMatchObject({ name: 'ResourceConflictException' })
    const EventSourceArn = `${cloud.attribute('Table', 'StreamArn')}0`
    await expect(create({ EventSourceArn, StartingPosition: undefined })).rejects.toMatchObject({
      name: 'InvalidParameterValueException',
      message: expect.stringContaining('StartingPosition'),
    })
    await expect(create({ EventSourceArn })).rejects.toMatchObject({
      name: 'InvalidParameterValueException',
      message: expect.stringContaining('Stream not found'),
    })
    await expect(create({ EventSourceArn, FunctionName: 'missing' })).rejects.toMatchObject({
      name: 'ResourceNotFoundException',
    })
  })
})

describe('a deleted stream mapping', () => {
  it('is Deleting and then gone, and a new mapping does not inherit its checkpoint', async () => {
    const { cloud, lambda, put, create, state, delivered } = await setUp()
    const UUID = await create()
    await cloud.clock.advance('5s')
    await put('order', '1')
    await cloud.clock.quiet()
    const { State: deleting } = await lambda.send(new DeleteEventSourceMappingCommand({ UUID }))
    expect(deleting).toBe('Deleting')
    await expect(
      lambda.send(new UpdateEventSourceMappingCommand({ UUID, Enabled: false })),
    ).rejects.toMatchObject({
      name: 'ResourceInUseException',
    })
    await cloud.clock.advance('5s')
    await expect(state(UUID)).rejects.toMatchObject({ name: 'ResourceNotFoundException' })
    await put('order', '2')
    expect(await delivered()).toEqual(['INSERT 1'])
    await create()
    await cloud.clock.advance('5s')
    expect(await delivered()).toEqual(['INSERT 1', 'INSERT 1', 'INSERT 2'])
  })
})

describe('a mapping whose stream is switched off and on', () => {
  it("delivers only the old stream's records, and reports a problem", async () => {
    const { cloud, put, create, state, lastResult, delivered, switchStream } = await setUp()
    const UUID = await create()
    await cloud.clock.advance('5s')
    await put('order', '1')
    await switchStream(false)
    const arn = await switchStream(true)
    await put('order', '2')
    expect(await delivered()).toEqual(['INSERT 1'])
    expect(await state(UUID)).toBe('Enabled')
    expect(await lastResult(UUID)).toContain('PROBLEM')
    await create({ EventSourceArn: arn })
    await cloud.clock.advance('5s')
    expect(await delivered()).toEqual(['INSERT 1', 'INSERT 2'])
  })
})

describe('an enabled stream mapping', () => {
  it('processes a shard before its children', async () => {
    const { cloud, put, create, delivered } = await setUp({ shards: 1, recordsPerShard: 5 })
    await create({ BatchSize: 3 })
    const written = Array.from({ length: 40 }, (_, n) => String(n).padStart(2, '0'))
    for (const sk of written.slice(0, 20)) await put('order', sk)
    await cloud.clock.advance('5s')
    for (const sk of written.slice(20)) await put('order', sk)
    expect(await delivered()).toEqual(written.map((sk) => `INSERT ${sk}`))
  })

  it('delivers each record of a transaction once, even if some are delayed', async () => {
    const { cloud, client, TableName, create, delivered } = await setUp({ delayedTransactions: 1 })
    await create()
    await cloud.clock.advance('5s')
    const written = Array.from({ length: 20 }, (_, n) => String(n).padStart(2, '0'))
    for (const pk of ['a', 'b', 'c'])
      await client.send(
        new TransactWriteItemsCommand({
          TransactItems: written.map((sk) => ({
            Put: { TableName, Item: { pk: { S: sk }, sk: { S: pk + sk } } },
          })),
        }),
      )
    const expected = ['a', 'b', 'c'].flatMap((pk) => written.map((sk) => `INSERT ${pk}${sk}`))
    const records = await delivered()
    expect([...records].sort()).toEqual(expected)
    expect(records).not.toEqual(expected)
  })

  it("delivers a replica's writes, and marks a TTL deletion with the service's identity", async () => {
    const { cloud, create, delivered } = await setUp()
    await create()
    await cloud.clock.advance('5s')
    const replica = cloud.replica('Table')
    await replica.put({ pk: 'a', sk: 'foreign' })
    await replica.delete({ pk: 'a', sk: 'foreign' })
    const expiresAt = Math.floor(cloud.clock.now() / 1000)
    await replica.put({ pk: 'a', sk: 'old', expiresAt })
    await cloud.clock.advance('12h')
    expect(await delivered()).toEqual([
      'INSERT foreign',
      'REMOVE foreign',
      'INSERT old',
      'REMOVE old {"type":"Service","principalId":"dynamodb.amazonaws.com"}',
    ])
  })

  it('lets the clock skip two idle days in a few steps', async () => {
    const { cloud, create, put } = await setUp()
    await create()
    await put('order', '1')
    await cloud.clock.advance('5s')
    const step = vi.fn()
    cloud.clock.onJump(step)
    await cloud.clock.advance('2d')
    expect(step.mock.calls.length).toBeLessThan(5)
  })

  it('records the IteratorAge metric', async () => {
    const { cloud, create, put } = await setUp()
    await put('order', '1')
    await cloud.clock.advance('1h')
    const ages: number[] = []
    cloud.listen({
      onMetric: ({ name, value }) => {
        if (name === 'IteratorAge') ages.push(value)
      },
    })
    await create()
    await cloud.clock.advance('5s')
    expect(ages[0]).toBeGreaterThanOrEqual(3_600_000)
    expect(ages[0]).toBeLessThan(3_700_000)
  })

  it('records no IteratorAge while the function is throttled, and one once the batch has run', async () => {
    const { cloud, lambda, create, put } = await setUp()
    const FunctionName = cloud.physicalId('Reader')
    const reserve = (count: number): Promise<unknown> =>
      lambda.send(new PutFunctionConcurrencyCommand({ FunctionName, ReservedConcurrentExecutions: count }))
    const ages: number[] = []
    cloud.listen({
      onMetric: ({ name, value }) => {
        if (name === 'IteratorAge') ages.push(value)
      },
    })
    await reserve(0)
    await create()
    await put('order', '1')
    await cloud.clock.advance('1m')
    expect(ages).toEqual([])

    await reserve(1)
    await cloud.clock.advance('15s')
    expect(ages).toHaveLength(1)
    expect(ages[0]).toBeGreaterThanOrEqual(60_000)
  })
})

const TRUST = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: 'sts:AssumeRole', Principal: { Service: 'lambda.amazonaws.com' } }],
}

it("a stream mapping is refused if the function's role cannot read the stream", async () => {
  const starting = startCloud(
    {
      Table: TABLE,
      Role: { Type: 'AWS::IAM::Role', Properties: { AssumeRolePolicyDocument: TRUST } },
      Reader: functionResource('reader', { Role: { 'Fn::GetAtt': ['Role', 'Arn'] } }),
      Mapping: {
        Type: 'AWS::Lambda::EventSourceMapping',
        Properties: {
          EventSourceArn: { 'Fn::GetAtt': ['Table', 'StreamArn'] },
          FunctionName: { Ref: 'Reader' },
          StartingPosition: 'TRIM_HORIZON',
        },
      },
    },
    { assets: { reader: { 'index.mjs': SOURCE } } },
  )
  await expect(starting).rejects.toThrow('Please ensure the role can perform the GetRecords')
})
