import { App, Stack } from 'aws-cdk-lib'
import { Match } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableEncryptionV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { AccountPrincipal, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Alias, Code, Function as LambdaFunction, Runtime, SingletonFunction } from 'aws-cdk-lib/aws-lambda'
import { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { parseWriterEnvironment } from '../../../lib/environment.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { messageOf, setUpOutboxStack, variables, warningsOf } from '../../support/cdk/outbox-stack.js'
import { type Attempt, simulator, TABLE } from '../simulated-iam.js'

const EVENT = 'OUTBOX#Order#1'
const TRANSACTION = 'TransactWriteItems'
const AGGREGATE = 'ORDER#1'
const REQUEST = 'OUTBOX-REQUEST#0a'
const HERE = { account: '111122223333', region: 'eu-west-1' }
const OTHER_ACCOUNT = { ...HERE, account: '444455556666' }
const OTHER_REGION = { ...HERE, region: 'us-east-1' }

const put = (attempt: Omit<Attempt, 'action'>): Attempt => ({ action: 'dynamodb:PutItem', ...attempt })

/** A writer that only has `grantWrite`. */
const plainWriter = (() => {
  const { stack, outbox, template } = setUpOutboxStack()
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  return simulator(template(), 'WriterServiceRoleDefaultPolicy')
})()

describe('grantWrite allows a writer', () => {
  it.each<[string, Attempt]>([
    ['put an event in a transaction', put({ keys: [EVENT], enclosing: TRANSACTION })],
    ['put an aggregate in a transaction', put({ keys: [AGGREGATE], enclosing: TRANSACTION })],
    [
      'put an aggregate and an event in one request of a transaction',
      put({ keys: [AGGREGATE, EVENT], enclosing: TRANSACTION }),
    ],
    [
      'update an aggregate in a transaction',
      { action: 'dynamodb:UpdateItem', keys: [AGGREGATE], enclosing: TRANSACTION },
    ],
    [
      'delete an aggregate in a transaction',
      { action: 'dynamodb:DeleteItem', keys: [AGGREGATE], enclosing: TRANSACTION },
    ],
    ['check an item in a transaction', { action: 'dynamodb:ConditionCheckItem', keys: [AGGREGATE] }],
    ['put the record of an idempotency key', put({ keys: [REQUEST], enclosing: TRANSACTION })],
    ['read the record of an idempotency key', { action: 'dynamodb:GetItem', keys: [REQUEST] }],
  ])('to %s', async (_, attempt) => {
    expect(await plainWriter(attempt)).toBe('Allowed')
  })
})

describe('grantWrite alone does not allow a writer', () => {
  it.each<[string, Attempt]>([
    ['put an aggregate outside of a transaction', put({ keys: [AGGREGATE] })],
    ['update an aggregate outside of a transaction', { action: 'dynamodb:UpdateItem', keys: [AGGREGATE] }],
    ['read an aggregate', { action: 'dynamodb:GetItem', keys: [AGGREGATE] }],
    ['read an event', { action: 'dynamodb:GetItem', keys: [EVENT] }],
    ['read an aggregate together with a record', { action: 'dynamodb:GetItem', keys: [REQUEST, AGGREGATE] }],
    [
      'write to another table',
      put({ keys: [AGGREGATE], enclosing: TRANSACTION, resource: `${TABLE}-other` }),
    ],
  ])('to %s', async (_, attempt) => {
    expect(await plainWriter(attempt)).toBe('ImplicitlyDenied')
  })
})

/** A writer that also has full access to the table. The denials must still hold. */
const fullAccessWriter = (() => {
  const { stack, outbox, template } = setUpOutboxStack()
  const fn = handlerFunction(stack, 'Writer')
  outbox.table.grantFullAccess(fn)
  outbox.grantWrite(fn)
  fn.addToRolePolicy(
    new PolicyStatement({
      actions: ['dynamodb:PartiQLInsert', 'dynamodb:PartiQLUpdate', 'dynamodb:PartiQLDelete'],
      resources: [outbox.table.tableArn],
    }),
  )
  return simulator(template(), 'WriterServiceRoleDefaultPolicy')
})()

describe('a writer with full access to the table', () => {
  it.each<[string, Attempt]>([
    ['put an event outside of a transaction', put({ keys: [EVENT] })],
    ['put an event in a read transaction', put({ keys: [EVENT], enclosing: 'TransactGetItems' })],
    ['put events by BatchWriteItem', { action: 'dynamodb:BatchWriteItem', keys: [EVENT] }],
    [
      'hide an event in a batch of other items',
      { action: 'dynamodb:BatchWriteItem', keys: [AGGREGATE, EVENT] },
    ],
    ['change an event', { action: 'dynamodb:UpdateItem', keys: [EVENT] }],
    [
      'change an event in a transaction',
      { action: 'dynamodb:UpdateItem', keys: [EVENT], enclosing: TRANSACTION },
    ],
    ['delete an event', { action: 'dynamodb:DeleteItem', keys: [EVENT] }],
    [
      'delete an event in a transaction',
      { action: 'dynamodb:DeleteItem', keys: [EVENT], enclosing: TRANSACTION },
    ],
    ['put an event by PartiQL', { action: 'dynamodb:PartiQLInsert', keys: [EVENT] }],
    [
      'put an event by a PartiQL transaction',
      { action: 'dynamodb:PartiQLInsert', keys: [EVENT], enclosing: 'ExecuteTransaction' },
    ],
    ['change an event by PartiQL', { action: 'dynamodb:PartiQLUpdate', keys: [EVENT] }],
    ['delete an event by PartiQL', { action: 'dynamodb:PartiQLDelete', keys: [EVENT] }],
  ])('still cannot %s', async (_, attempt) => {
    expect(await fullAccessWriter(attempt)).toBe('ExplicitlyDenied')
  })
})

describe('the denials on outbox rows', () => {
  it.each<[string, Attempt]>([
    ['put an aggregate', put({ keys: [AGGREGATE] })],
    ['update an aggregate', { action: 'dynamodb:UpdateItem', keys: [AGGREGATE] }],
    ['delete an aggregate', { action: 'dynamodb:DeleteItem', keys: [AGGREGATE] }],
    ['write a batch of aggregates', { action: 'dynamodb:BatchWriteItem', keys: [AGGREGATE, 'CUSTOMER#1'] }],
    ['update an aggregate by PartiQL', { action: 'dynamodb:PartiQLUpdate', keys: [AGGREGATE] }],
    ['read an event', { action: 'dynamodb:GetItem', keys: [EVENT] }],
    ['scan the table', { action: 'dynamodb:Scan' }],
  ])('still let a writer with full access %s', async (_, attempt) => {
    expect(await fullAccessWriter(attempt)).toBe('Allowed')
  })
})

describe("a writer's environment", () => {
  it('is what Outbox.fromEnvironment parses', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders', maxEventBytes: 200_000 })
    outbox.grantWrite(handlerFunction(stack, 'Writer'))
    expect(parseWriterEnvironment(variables(template(), 'Writer'))).toEqual({
      tableName: expect.stringContaining('OutboxTable'),
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'obExpiresAt',
      source: 'orders',
      maxEventBytes: 200_000,
    })
  })

  it('says when the table has no sort key', () => {
    const { stack, outbox, template } = setUpOutboxStack({ keys: { partitionKey: 'id' } })
    outbox.grantWrite(handlerFunction(stack, 'Writer'))
    expect(parseWriterEnvironment(variables(template(), 'Writer')).keys).toEqual({ partitionKey: 'id' })
  })

  it("names the table's own TTL attribute", () => {
    const { outbox } = setUpOutboxStack({ ttlAttribute: 'ttl' })
    expect(parseWriterEnvironment(outbox.writerEnvironment).ttlAttribute).toBe('ttl')
  })

  it('is set through an alias and a version, too', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    const fn = handlerFunction(stack, 'Writer')
    outbox.grantWrite(fn.addAlias('live'))
    expect(variables(template(), 'Writer')['OUTBOX_SOURCE']).toBe('orders')
  })

  it('defaults the source to the name of the outbox', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    outbox.grantWrite(handlerFunction(stack, 'Writer'))
    expect(outbox.source).toBe(outbox.outboxName)
    expect(parseWriterEnvironment(variables(template(), 'Writer')).source).toBe(outbox.outboxName)
  })

  it('is available as `writerEnvironment` for writers that are not functions', () => {
    const { outbox } = setUpOutboxStack({ source: 'orders' })
    expect(parseWriterEnvironment(outbox.writerEnvironment).source).toBe('orders')
  })

  it('cannot be replaced by a second outbox', () => {
    const { stack, outbox } = setUpOutboxStack()
    const second = new TransactionalOutbox(stack, 'Second')
    const fn = handlerFunction(stack, 'Writer')
    outbox.grantWrite(fn)
    outbox.grantWrite(fn)
    expect(messageOf(() => second.grantWrite(fn))).toBe(
      "The function at 'Shop/Writer' already has the environment of the outbox at 'Shop/Outbox', so it cannot also get the one for 'Shop/Second'. Call grantWrite(fn.role) for the second, and give its writerEnvironment to the function under names of your own.",
    )
  })
})

it('grantWrite lets a role add an event row only inside a transaction', async () => {
  const { stack, outbox, template } = setUpOutboxStack()
  outbox.grantWrite(new Role(stack, 'Task', { assumedBy: new ServicePrincipal('ecs-tasks.amazonaws.com') }))
  const task = simulator(template(), 'TaskDefaultPolicy')
  expect(await task(put({ keys: [EVENT], enclosing: TRANSACTION }))).toBe('Allowed')
  expect(await task(put({ keys: [EVENT] }))).toBe('ExplicitlyDenied')
})

it('grantWrite throws for a grantee without a policy, which could not get the denials', () => {
  const { outbox } = setUpOutboxStack()
  expect(() => outbox.grantWrite(new AccountPrincipal('444455556666'))).toThrow()
})

it('the key of an encrypted table is granted to the writer and to each function of the outbox', () => {
  const { stack, outbox, template } = setUpOutboxStack(
    (scope: Stack) => ({
      table: new TableV2(scope, 'Orders', {
        partitionKey: { name: 'pk', type: AttributeType.STRING },
        sortKey: { name: 'sk', type: AttributeType.STRING },
        timeToLiveAttribute: 'expiresAt',
        dynamoStream: StreamViewType.NEW_IMAGE,
        globalSecondaryIndexes: [OUTBOX_INDEX],
        encryption: TableEncryptionV2.customerManagedKey(new Key(scope, 'Key')),
      }),
    }),
    { env: { region: 'eu-west-1' } },
  )
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  const roles = ['Relay', 'Sweeper', 'Redrive'].map((id) => `Outbox${id}Role`)
  for (const role of ['WriterServiceRole', ...roles]) {
    template().hasResourceProperties('AWS::IAM::Policy', {
      Roles: [{ Ref: Match.stringLikeRegexp(role) }],
      PolicyDocument: {
        Statement: Match.arrayWith([
          Match.objectLike({
            Effect: 'Allow',
            Action: Match.arrayWith(['kms:Decrypt']),
            Resource: { 'Fn::GetAtt': [Match.stringLikeRegexp('^Key'), 'Arn'] },
          }),
        ]),
      },
    })
  }
})

it('a writer can be in another stack', () => {
  const app = new App()
  const outbox = new TransactionalOutbox(new Stack(app, 'Shop'), 'Outbox')
  const other = new Stack(app, 'Api')
  outbox.grantWrite(handlerFunction(other, 'Writer'))
  expect(() => app.synth()).not.toThrow()
})

it('grantReadWrite adds reads by key to what grantWrite gives', async () => {
  const { stack, outbox, template } = setUpOutboxStack()
  outbox.grantReadWrite(handlerFunction(stack, 'Writer'))
  const may = simulator(template(), 'WriterServiceRoleDefaultPolicy')
  for (const read of [
    { action: 'dynamodb:GetItem' },
    { action: 'dynamodb:BatchGetItem' },
    { action: 'dynamodb:Query' },
    { action: 'dynamodb:Query', resource: `${TABLE}/index/by-customer` },
  ])
    expect([await plainWriter(read), await may(read)]).toEqual(['ImplicitlyDenied', 'Allowed'])
  expect(await may({ action: 'dynamodb:Scan' })).toBe('ImplicitlyDenied')
  expect(await may({ action: 'dynamodb:PutItem', keys: [EVENT], enclosing: TRANSACTION })).toBe('Allowed')
  expect(await may({ action: 'dynamodb:PutItem', keys: [EVENT] })).toBe('ExplicitlyDenied')
  expect(variables(template(), 'Writer')).toHaveProperty('OUTBOX_TABLE_NAME')
})

type Place = typeof HERE

it.each<[string, Place]>([
  ['account', OTHER_ACCOUNT],
  ['Region', OTHER_REGION],
])('grantWrite rejects a function in another %s, where it would not find the table', (place, env) => {
  const app = new App()
  const outbox = new TransactionalOutbox(new Stack(app, 'Shop', { env: HERE }), 'Outbox')
  const writer = handlerFunction(new Stack(app, 'There', { env }), 'Writer')
  const message = messageOf(() => outbox.grantWrite(writer))
  expect(message).toContain("the function at 'There/Writer'")
  expect(message).toContain(`the ${place} of the outbox at 'Shop/Outbox'`)
})

const singleton = (stack: Stack, id = 'Seed', environment = {}) =>
  new SingletonFunction(stack, id, {
    uuid: 'f7d4f730',
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = async () => {}'),
    environment,
  })

describe('grantWrite on a SingletonFunction', () => {
  it('sets the variables, however many constructs share the function', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    outbox.grantWrite(singleton(stack))
    outbox.grantWrite(singleton(stack, 'Again'))
    expect(variables(template(), 'SingletonLambda')).toMatchObject({
      OUTBOX_SOURCE: 'orders',
      OUTBOX_TABLE_NAME: expect.stringContaining('OutboxTable'),
    })
    expect(warningsOf(stack)).toEqual([])
  })

  it('refuses a second outbox', () => {
    const { stack, outbox } = setUpOutboxStack({ source: 'orders' })
    const fn = singleton(stack)
    outbox.grantWrite(fn)
    const second = new TransactionalOutbox(stack, 'Second', { source: 'payments' })
    expect(() => second.grantWrite(fn)).toThrow(/'Shop\/Second'.*writerEnvironment/)
  })

  it('also works through an alias', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    outbox.grantWrite(
      new Alias(stack, 'Live', { aliasName: 'live', version: singleton(stack).latestVersion }),
    )
    expect(variables(template(), 'SingletonLambda')).toMatchObject({ OUTBOX_SOURCE: 'orders' })
  })
})

describe.each([
  [
    'SingletonLambda',
    (stack: Stack, environment: Record<string, string>) => singleton(stack, 'Seed', environment),
  ],
  [
    'Writer',
    (stack: Stack, environment: Record<string, string>) => handlerFunction(stack, 'Writer', { environment }),
  ],
])('grantWrite on a %s that sets variables of the outbox itself', (id, addFunction) => {
  it('refuses other values, which the function keeps if only its role is granted', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const own = { OUTBOX_TABLE_NAME: 'mine', OUTBOX_SOURCE: 'mine' }
    const fn = addFunction(stack, own)
    expect(() => outbox.grantWrite(fn)).toThrow(
      /already sets `OUTBOX_TABLE_NAME`, `OUTBOX_SOURCE`,.*grantWrite\(fn\.role\)/,
    )
    outbox.grantWrite(fn.role as Role)
    expect(variables(template(), id)).toEqual(own)
  })

  it("adds the other variables if it has the outbox's own table", () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    outbox.grantWrite(addFunction(stack, { OUTBOX_TABLE_NAME: outbox.table.tableName }))
    expect(variables(template(), id)).toMatchObject({ OUTBOX_SOURCE: 'orders', OUTBOX_PARTITION_KEY: 'pk' })
  })
})

describe('grantWrite on an imported grantee', () => {
  const role = (stack: Stack) => Role.fromRoleName(stack, 'Role', 'orders')

  it('warns that a function needs its variables', () => {
    const { stack, outbox } = setUpOutboxStack()
    const functionArn = 'arn:aws:lambda:eu-west-1:111122223333:function:orders'
    outbox.grantWrite(
      LambdaFunction.fromFunctionAttributes(stack, 'Orders', { functionArn, role: role(stack) }),
    )
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/imported.*`writerEnvironment`/)])
  })

  it('gives no warning for a role', () => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.grantWrite(role(stack))
    expect(warningsOf(stack)).toEqual([])
  })
})
