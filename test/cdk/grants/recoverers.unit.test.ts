import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { messageOf } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const env = { account: '111122223333', region: 'eu-west-1' }
const define = (name: string, effects: 'transaction' | 'repeatable') =>
  defineConsumer(name, { events: [orderPaid], effects })

/** The role, the outbox and the consumer each have a stack. */
function setUp() {
  const app = new App({ context: { '@aws-cdk/core:enablePartitionLiterals': true } })
  const [ops, shop, team] = ['Ops', 'Shop', 'Team'].map((id) => new Stack(app, id, { env }))
  const role = new Role(ops, 'Operator', { assumedBy: new AccountRootPrincipal() })
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: false })
  const consumer = outbox.addConsumer(define('Books', 'transaction'), {
    scope: team,
    handler: handlerFunction(team),
  })
  /** The actions of the role's own policy, for each resource whose ARN has this text. */
  const actionsOn = (text: string): string[] =>
    Object.values(Template.fromStack(ops).findResources('AWS::IAM::Policy'))
      .flatMap(({ Properties }) => Properties.PolicyDocument.Statement)
      .filter(({ Resource }) => JSON.stringify(Resource).includes(text))
      .flatMap(({ Action }) => Action)
      .sort()
  return { ops, shop, role, outbox, consumer, actionsOn }
}

it('allows nothing on a pattern, or on a leftover that is in the present table', () => {
  const { role, outbox, consumer, actionsOn } = setUp()
  for (const owner of [outbox, consumer]) owner.grantRecover(role, { from: ['source:a/b*', 'inbox:Ledger'] })
  expect(actionsOn('arn:aws:')).toEqual(Array(2).fill('cloudformation:DescribeStackEvents'))
})

it('allows counting and taking the events of each named leftover', () => {
  const { role, outbox, consumer, actionsOn } = setUp()
  outbox.grantRecover(role, { from: ['Orders'] })
  consumer.grantRecover(role, { from: ['Old.fifo', 'letters', 'inbox:Work/Ledger'] })
  expect(actionsOn(':table/Orders"')).toEqual(
    ['BatchGetItem', 'DeleteItem', 'DescribeTable', 'Scan'].map((action) => `dynamodb:${action}`),
  )
  expect(actionsOn(':table/Work"')).toEqual(['dynamodb:DescribeTable', 'dynamodb:Scan'])
  expect(actionsOn(`sqs:eu-west-1:${env.account}:Old.fifo"`)).toContain('sqs:DeleteMessage')
  expect(actionsOn(':::letters')).toEqual(['s3:DeleteObject', 's3:GetObject', 's3:ListBucket'])
  expect(actionsOn('Fn::ImportValue')).toContain('dynamodb:PutItem')
})

it('takes the name of a resource that the app still has', () => {
  const { ops, role, consumer, actionsOn } = setUp()
  consumer.grantRecover(role, { from: [new Queue(ops, 'Former').queueName] })
  expect(actionsOn('Former')).toContain('sqs:ReceiveMessage')
})

describe('for an on-call role', () => {
  it('adds only the leftovers, so the stacks have no cycle', () => {
    const { role, outbox, consumer, actionsOn } = setUp()
    outbox.grantOnCall(role)
    for (const owner of [outbox, consumer]) owner.grantRecover(role, { from: ['Former'] })
    expect(actionsOn('Former')).toContain('sqs:ReceiveMessage')
    expect(actionsOn('Fn::')).toEqual([])
  })

  it('also adds the present resources of a consumer that `grantOnCall` does not cover', () => {
    const { ops, role, outbox, actionsOn } = setUp()
    outbox.grantOnCall(role)
    const props = { source: 'bank', handler: handlerFunction(ops), monitoring: false } as const
    const eventBus = EventBus.fromEventBusName(ops, 'Bus', 'bank')
    const foreign = new OutboxConsumer(ops, 'Bank', define('Bank', 'repeatable'), { ...props, eventBus })
    foreign.grantRecover(role, { from: ['Former'] })
    expect(actionsOn('BankUndeliveredQueue')).toContain('sqs:ReceiveMessage')
  })
})

describe('refuses', () => {
  const { shop, role, outbox, consumer } = setUp()

  it.each([
    '',
    'Shop-*',
    'Shop-?',
    'inbox:*/Books',
    'inbox:',
    'https://sqs/1/Queue',
    'arn:aws:sqs:r:1:Queue',
  ])('the name %j', (name) => {
    expect(messageOf(() => consumer.grantRecover(role, { from: [name] }))).toContain(`got '${name}'`)
  })

  it.each([['Former'], 'Former', null, { from: 'Former' }, { from: [1] }, { form: [] }].map((one) => [one]))(
    'the options %j',
    (options) => {
      expect(messageOf(() => outbox.grantRecover(role, options))).toContain('`{ from: [name] }`')
    },
  )

  it('a former inbox for anything but a consumer with an inbox', () => {
    const from = ['inbox:Work/Ledger']
    const plain = outbox.addConsumer(define('Audit', 'repeatable'), { handler: handlerFunction(shop) })
    expect(messageOf(() => outbox.grantRecover(role, { from }))).toContain("its consumer's `grantRecover`")
    expect(messageOf(() => plain.grantRecover(role, { from }))).toContain('Audit has no inbox')
  })
})
