import { ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { errorLine } from '../../../../commands/errors.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { findOutbox } from '../../../../commands/shared/aws/find-outbox.js'

/** A function's variables by its logical ID, which is also its name here. */
type Functions = Readonly<Record<string, Readonly<Record<string, string>>>>
interface TestStack {
  readonly functions?: Functions
  readonly nested?: readonly string[]
}

const HASH = '1A2B3C4D'
const ROUTES: Functions = Object.fromEntries(Array.from({ length: 70 }, (_, n) => [`Route${n}${HASH}`, {}]))

function outboxOf(name: string, ids: { readonly relay?: string; readonly sweeper?: string } = {}): Functions {
  const { relay = `${name}Relay${HASH}`, sweeper = `${name}Sweeper${HASH}` } = ids
  const common = { OUTBOX_NAME: name, OUTBOX_TABLE_NAME: 'table', OUTBOX_TTL_ATTRIBUTE: 'expiresAt' }
  const delivery = {
    ...common,
    OUTBOX_SORT_KEY: 'sk',
    OUTBOX_EVENT_BUS_ARN: 'arn:bus',
    OUTBOX_DEAD_LETTER_QUEUE_URL: 'https://dead',
    OUTBOX_RETENTION_SECONDS: '604800',
    OUTBOX_STRICT_ORDER: 'false',
  }
  return {
    [relay]: delivery,
    [sweeper]: { ...delivery, OUTBOX_RELAY_MAPPING_ID: 'uuid' },
    [`${name}Redrive${HASH}`]: common,
  }
}

function denial(action: string): Error {
  return Object.assign(new Error(`me is not authorized to perform: ${action}`), { name: 'AccessDenied' })
}

/** The role may not list a stack that is left out, nor read the functions in `denied`. */
function setUp(stacks: Readonly<Record<string, TestStack>>, denied: Functions = {}) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const cloudFormation = mockClient(clients.cloudFormation)
  cloudFormation.on(ListStackResourcesCommand).callsFake(({ StackName }) => {
    const stack = stacks[StackName]
    if (stack === undefined) throw denial('cloudformation:ListStackResources')
    const functions = Object.keys(stack.functions ?? {}).map((id) => ({
      ResourceType: 'AWS::Lambda::Function',
      LogicalResourceId: id,
      PhysicalResourceId: id,
    }))
    const nested = (stack.nested ?? []).map((name) => ({
      ResourceType: 'AWS::CloudFormation::Stack',
      PhysicalResourceId: `arn:aws:cloudformation:us-east-1:111122223333:stack/${name}/uuid`,
    }))
    return { StackResourceSummaries: [...functions, ...nested] }
  })
  const all: Functions = Object.assign({}, ...Object.values(stacks).map(({ functions }) => functions))
  const lambda = mockClient(clients.lambda)
  lambda.on(GetFunctionConfigurationCommand).callsFake(({ FunctionName }) => {
    if (FunctionName in denied) throw denial('lambda:GetFunctionConfiguration')
    return { FunctionName, Environment: { Variables: all[FunctionName] } }
  })
  const find = (outbox?: string) => findOutbox(clients, { stack: 'Shop', outbox })
  const failure = () => find().catch((error: unknown) => errorLine(error, {}))
  return { cloudFormation, lambda, find, failure }
}

describe('in a stack with many functions', () => {
  it("reads only the outbox's three", async () => {
    const { lambda, find } = setUp({ Shop: { functions: { ...ROUTES, ...outboxOf('Orders') } } })
    expect(await find()).toMatchObject({
      relayFunctionName: `OrdersRelay${HASH}`,
      redriveFunctionName: `OrdersRedrive${HASH}`,
    })
    expect(lambda.calls()).toHaveLength(3)
  })

  it.each([{ sweeper: `Poller${HASH}` }, { relay: `Forwarder${HASH}` }])(
    'reads each of the others once if a logical ID was changed to %o',
    async (ids) => {
      const { lambda, find } = setUp({ Shop: { functions: { ...ROUTES, ...outboxOf('Orders', ids) } } })
      expect(await find()).toMatchObject({
        sweeperFunctionName: ids.sweeper ?? `OrdersSweeper${HASH}`,
        relayFunctionName: ids.relay ?? `OrdersRelay${HASH}`,
      })
      expect(lambda.calls()).toHaveLength(73)
    },
  )

  it.each(['Poller', `Poller${HASH}`])(
    'notices a second outbox whose sweeper is called %s',
    async (sweeper) => {
      const functions = { ...ROUTES, ...outboxOf('Orders'), ...outboxOf('Stock', { sweeper }) }
      expect(await setUp({ Shop: { functions } }).failure()).toContain(
        'choose one of Orders, Stock with --outbox',
      )
    },
  )

  it("reports the denial to a role that may not read the outbox's functions", async () => {
    const { failure } = setUp({ Shop: { functions: outboxOf('Orders') } }, outboxOf('Orders'))
    expect(await failure()).toContain('lambda:GetFunctionConfiguration: add the permission')
  })
})

describe('with nested stacks', () => {
  const Events = { functions: outboxOf('Orders') }

  it('finds the outbox at any depth, without reading the functions on the way', async () => {
    const { lambda, find } = setUp({
      Shop: { functions: ROUTES, nested: ['Backend'] },
      Backend: { nested: ['Events'] },
      Events,
    })
    expect(await find()).toMatchObject({ name: 'Orders', stack: 'Events' })
    expect(lambda.calls()).toHaveLength(3)
  })

  it("takes the stack's own outbox, unless --outbox names a nested one", async () => {
    const { cloudFormation, find } = setUp({
      Shop: { functions: outboxOf('Stock'), nested: ['Events'] },
      Events,
    })
    expect(await find()).toMatchObject({ name: 'Stock', stack: 'Shop' })
    expect(cloudFormation.calls()).toHaveLength(1)
    expect(await find('Orders')).toMatchObject({ name: 'Orders', stack: 'Events' })
    await expect(find('Odd')).rejects.toThrow('no outbox with Odd in its name: it has Stock, Orders')
  })

  it('does not guess between two nested outboxes', async () => {
    const { failure } = setUp({
      Shop: { nested: ['Events', 'More'] },
      Events,
      More: { functions: outboxOf('Stock') },
    })
    expect(await failure()).toContain('choose one of Orders, Stock with --outbox')
  })

  it('passes over a nested stack that the role may not list', async () => {
    expect(await setUp({ Shop: { nested: ['Secret', 'Events'] }, Events }).find()).toMatchObject({
      name: 'Orders',
    })
  })

  it('names the stacks that it could not list, if it finds no outbox', async () => {
    expect(await setUp({ Shop: { nested: ['Secret'] } }).failure()).toMatch(
      /^Found no outbox in stack Shop, but you may not list its nested stack Secret\./,
    )
  })

  it('suggests the nested stack to a role that may not list the root', async () => {
    expect(await setUp({ Events }).failure()).toMatch(
      /ListStackResources.+nested stack, name that one with --stack$/,
    )
  })
})
