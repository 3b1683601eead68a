import { DescribeStacksCommand, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { OperateOptions } from '../../../../commands/options.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import {
  findOutbox,
  type OutboxResources,
  requireResource,
} from '../../../../commands/shared/aws/find-outbox.js'

const DELIVERY = {
  OUTBOX_TABLE_NAME: 'table',
  OUTBOX_SORT_KEY: 'sk',
  OUTBOX_TTL_ATTRIBUTE: 'expiresAt',
  OUTBOX_EVENT_BUS_ARN: 'arn:bus',
  OUTBOX_DEAD_LETTER_QUEUE_URL: 'https://dead',
  OUTBOX_RETENTION_SECONDS: '604800',
  OUTBOX_STRICT_ORDER: 'false',
}

type Functions = Readonly<Record<string, Readonly<Record<string, string>>>>

/** The functions of an outbox, plus a writer that belongs to the application. */
function functionsOf(name: string): Functions {
  return {
    [`${name}-relay`]: { ...DELIVERY, OUTBOX_NAME: name },
    [`${name}-sweeper`]: { ...DELIVERY, OUTBOX_NAME: name, OUTBOX_RELAY_MAPPING_ID: 'uuid' },
    [`${name}-redrive`]: { OUTBOX_NAME: name, OUTBOX_TABLE_NAME: 'table', OUTBOX_TTL_ATTRIBUTE: 'expiresAt' },
    [`${name}-writer`]: { OUTBOX_TABLE_NAME: 'table', OUTBOX_SOURCE: 'orders' },
  }
}

function find(
  stacks: Readonly<Record<string, Functions>>,
  options: OperateOptions,
): Promise<OutboxResources> {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  mockClient(clients.cloudFormation)
    .on(DescribeStacksCommand)
    .callsFake(() => ({ Stacks: Object.keys(stacks).map((StackName) => ({ StackName })) }))
    .on(ListStackResourcesCommand)
    .callsFake(({ StackName }) => ({
      StackResourceSummaries: Object.keys(stacks[StackName] ?? {}).map((PhysicalResourceId) => ({
        ResourceType: 'AWS::Lambda::Function',
        LogicalResourceId: PhysicalResourceId,
        PhysicalResourceId,
      })),
    }))
  mockClient(clients.lambda)
    .on(GetFunctionConfigurationCommand)
    .callsFake(({ FunctionName }) => ({
      FunctionName,
      Environment: { Variables: Object.assign({}, ...Object.values(stacks))[FunctionName] },
    }))
  return findOutbox(clients, options)
}

afterEach(() => {
  vi.unstubAllEnvs()
})

describe('findOutbox', () => {
  it("finds the resources from the environment variables of the stack's functions", async () => {
    expect(await find({ Shop: functionsOf('Shop-Outbox-1') }, { stack: 'Shop' })).toMatchObject({
      name: 'Shop-Outbox-1',
      tableName: 'table',
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      eventBusArn: 'arn:bus',
      deadLetterQueueUrl: 'https://dead',
      relayMappingId: 'uuid',
      relayFunctionName: 'Shop-Outbox-1-relay',
      sweeperFunctionName: 'Shop-Outbox-1-sweeper',
      redriveFunctionName: 'Shop-Outbox-1-redrive',
    })
  })

  it('selects one of several outboxes by its name, or by a unique part of it', async () => {
    const stacks = { Shop: { ...functionsOf('Shop-Orders'), ...functionsOf('Shop-Stock') } }
    expect((await find(stacks, { stack: 'Shop', outbox: 'Stock' })).name).toBe('Shop-Stock')
    const alike = { Shop: { ...functionsOf('Shop-Orders-1'), ...functionsOf('Shop-Orders') } }
    expect((await find(alike, { stack: 'Shop', outbox: 'Shop-Orders' })).name).toBe('Shop-Orders')
    expect((await find(alike, { stack: 'Shop', outbox: 'Orders-1' })).name).toBe('Shop-Orders-1')
    await expect(find(stacks, { stack: 'Shop' })).rejects.toThrow(
      'Stack Shop has several outboxes: choose one of Shop-Orders, Shop-Stock with --outbox',
    )
    await expect(find({ Shop: {} }, { stack: 'Shop' })).rejects.toThrow('Stack Shop has no outbox')
  })

  it.each([
    ['--stack', { stack: 'Wrong' }],
    ['--consumer-stack', { consumerStack: 'Wrong' }],
  ])("lists a local cloud's stacks when %s names none of them", async (flag, options) => {
    const stacks = { Network: {}, Shop: functionsOf('Shop-Outbox-1') }
    await expect(find(stacks, { local: true, ...options })).rejects.toThrow(
      `The local cloud has no stack Wrong: choose one of Network, Shop with ${flag}`,
    )
    expect((await find(stacks, { local: true, stack: 'Shop' })).stack).toBe('Shop')
  })

  it('selects the only outbox of a local cloud', async () => {
    const stacks = { Network: {}, Shop: functionsOf('Shop-Outbox-1') }
    expect((await find(stacks, { local: true })).stack).toBe('Shop')
    await expect(find({ ...stacks, Other: functionsOf('Other') }, { local: true })).rejects.toThrow(
      'Several stacks have an outbox: choose one of Shop, Other with --stack',
    )
    await expect(find({ Network: {} }, { local: 'out' })).rejects.toThrow(
      'None of the stacks that `out` runs has an outbox',
    )
  })

  it('reads environment variables, and lets flags override them', async () => {
    vi.stubEnv('OUTBOX_TABLE_NAME', 'from-env')
    vi.stubEnv('OUTBOX_SORT_KEY', '')
    vi.stubEnv('OUTBOX_EVENT_BUS_ARN', 'arn:bus')
    expect(await find({}, {})).toMatchObject({
      name: 'from-env',
      tableName: 'from-env',
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'obExpiresAt',
      eventBusArn: 'arn:bus',
    })
    expect(await find({}, { table: 'flag', sortKey: 'range', bus: 'other' })).toMatchObject({
      name: 'flag',
      tableName: 'flag',
      keys: { partitionKey: 'pk', sortKey: 'range' },
      eventBusArn: 'other',
    })
  })

  it('ignores the variables if --table names another table than they do', async () => {
    vi.stubEnv('OUTBOX_TABLE_NAME', 'production')
    vi.stubEnv('OUTBOX_EVENT_BUS_ARN', 'arn:production')
    expect((await find({}, { table: 'staging' })).eventBusArn).toBeUndefined()
    expect((await find({}, { table: 'production' })).eventBusArn).toBe('arn:production')
    vi.stubEnv('OUTBOX_TABLE_NAME', '')
    expect((await find({}, { table: 'staging' })).eventBusArn).toBe('arn:production')
  })

  it.each([
    ['--table', { table: 'staging' }],
    ['--relay-mapping', { relayMapping: 'staging' }],
    ['--dead-letter-queue', { deadLetterQueue: 'staging' }],
    ['--redrive-queue', { redriveQueue: 'staging' }],
    ['--relay-failure-queue', { relayFailureQueue: 'staging' }],
  ])('refuses %s for a part that the outbox in OUTBOX_STACK does not have', async (flag, part) => {
    const found = find(
      { Shop: functionsOf('Shop-Outbox-1') },
      { stack: 'Shop', isStackImplied: true, ...part },
    )
    await expect(found).rejects.toThrow(
      `${flag} may name a part of another outbox than the one in OUTBOX_STACK (Shop)`,
    )
  })

  it("accepts OUTBOX_STACK with that outbox's table, and with any bus", async () => {
    const options = { stack: 'Shop', isStackImplied: true, table: 'table', bus: 'other' } as const
    expect(await find({ Shop: functionsOf('Shop-Outbox-1') }, options)).toMatchObject({
      eventBusArn: 'other',
    })
  })

  it("takes the outbox's name from --outbox when there is no stack", async () => {
    expect((await find({}, { table: 'table', outbox: 'Shop-Orders' })).name).toBe('Shop-Orders')
    vi.stubEnv('OUTBOX_NAME', 'Shop-Stock')
    expect((await find({}, { table: 'table', outbox: 'Shop-Orders' })).name).toBe('Shop-Orders')
    expect((await find({}, { table: 'table', outbox: 'Stock' })).name).toBe('Shop-Stock')
  })

  it('lets flags override what it finds in the stack', async () => {
    const found = await find(
      { Shop: functionsOf('Shop-Outbox-1') },
      { stack: 'Shop', table: 'restored', sortKey: '' },
    )
    expect(found).toMatchObject({
      name: 'Shop-Outbox-1',
      tableName: 'restored',
      keys: { partitionKey: 'pk' },
    })
  })

  it('names the flag to use when a resource is unknown', async () => {
    vi.stubEnv('OUTBOX_TABLE_NAME', '')
    await expect(find({}, {})).rejects.toThrow('No outbox was specified. Use --stack')
    const outbox = await find({}, { table: 'table' })
    expect(() => requireResource(outbox, 'eventBusArn')).toThrow(
      'Cannot find the event bus. Use --bus <name> or --stack',
    )
    expect(requireResource({ ...outbox, eventBusArn: 'bus' }, 'eventBusArn')).toBe('bus')
  })
})

it("names a local cloud's stacks that have only consumers", async () => {
  const consumer = { MailUndeliveredQueue0BADCAFE: {} }
  await expect(find({ Roles: {}, Depot: consumer }, { local: true })).rejects.toMatchObject({
    stackName: 'Depot',
  })
  await expect(find({ Post: consumer, Depot: consumer }, { local: true })).rejects.toThrow(
    'choose one of Post, Depot with --stack',
  )
})
