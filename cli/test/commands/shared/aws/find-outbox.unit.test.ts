import { DescribeStacksCommand, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { OperateOptions } from '../../../../commands/options.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { findOutbox, type OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'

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

  it("needs a stack, even if a function's variables are set", async () => {
    for (const [name, value] of Object.entries(DELIVERY)) vi.stubEnv(name, value)
    await expect(find({}, {})).rejects.toThrow('No outbox was specified. Use --stack')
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
