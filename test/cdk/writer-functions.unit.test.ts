import type { Stack } from 'aws-cdk-lib'
import { Role } from 'aws-cdk-lib/aws-iam'
import { Alias, Code, Function as LambdaFunction, Runtime, SingletonFunction } from 'aws-cdk-lib/aws-lambda'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpOutboxStack, variables, warningsOf } from '../support/cdk/outbox-stack.js'

const singleton = (stack: Stack, id = 'Seed', environment = {}) =>
  new SingletonFunction(stack, id, {
    uuid: 'f7d4f730',
    runtime: Runtime.NODEJS_24_X,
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

  it('keeps the first outbox, and warns about a second', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    const fn = singleton(stack)
    outbox.grantWrite(fn)
    new TransactionalOutbox(stack, 'Second', { source: 'payments' }).grantWrite(fn)
    expect(variables(template(), 'SingletonLambda')).toMatchObject({ OUTBOX_SOURCE: 'orders' })
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/'Shop\/Second'.*writerEnvironment/)])
  })

  it('leaves the variables alone if the app has set them itself', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const own = { OUTBOX_TABLE_NAME: 'mine', OUTBOX_SOURCE: 'mine' }
    outbox.grantWrite(singleton(stack, 'Seed', own))
    expect(variables(template(), 'SingletonLambda')).toEqual(own)
  })

  it('also works through an alias', () => {
    const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
    outbox.grantWrite(
      new Alias(stack, 'Live', { aliasName: 'live', version: singleton(stack).latestVersion }),
    )
    expect(variables(template(), 'SingletonLambda')).toMatchObject({ OUTBOX_SOURCE: 'orders' })
  })
})

describe('grantWrite on what is imported', () => {
  const role = (stack: Stack) => Role.fromRoleName(stack, 'Role', 'orders')

  it('says that a function needs its variables', () => {
    const { stack, outbox } = setUpOutboxStack()
    const functionArn = 'arn:aws:lambda:eu-west-1:111122223333:function:orders'
    outbox.grantWrite(
      LambdaFunction.fromFunctionAttributes(stack, 'Orders', { functionArn, role: role(stack) }),
    )
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/imported.*`writerEnvironment`/)])
  })

  it('says nothing about a role', () => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.grantWrite(role(stack))
    expect(warningsOf(stack)).toEqual([])
  })
})
