import * as firstCdk from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
import { OUTBOX_INDEX, OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { secondCdk } from './second-cdk.js'

type Cdk = typeof secondCdk

const newStack = (cdk: Cdk) =>
  new cdk.Stack(new cdk.App(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })

it('the second copy has separate classes', () => {
  expect(newStack(secondCdk)).not.toBeInstanceOf(firstCdk.Stack)
})

const newFunction = ({ aws_lambda: lambda }: Cdk, stack: firstCdk.Stack, id: string, props = {}) =>
  new lambda.Function(stack, id, {
    runtime: lambda.Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: lambda.Code.fromInline('exports.handler = async () => {}'),
    ...props,
  })

const newTable = ({ aws_dynamodb: dynamodb }: Cdk, stack: firstCdk.Stack, props = {}) =>
  new dynamodb.TableV2(stack, 'Orders', {
    partitionKey: { name: 'pk', type: dynamodb.AttributeType.STRING },
    sortKey: { name: 'sk', type: dynamodb.AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
    dynamoStream: dynamodb.StreamViewType.NEW_IMAGE,
    globalSecondaryIndexes: [OUTBOX_INDEX],
    ...props,
  })

/** Each app uses `cdk` for its own constructs. The outbox always uses the first copy. */
const APPS: Record<string, (cdk: Cdk, stack: firstCdk.Stack) => void> = {
  'a writer': (cdk, stack) => {
    new TransactionalOutbox(stack, 'Outbox').grantWrite(newFunction(cdk, stack, 'Writer'))
  },
  'a consumer': (cdk, stack) => {
    const handler = newFunction(cdk, stack, 'Handler', { reservedConcurrentExecutions: 5 })
    new TransactionalOutbox(stack, 'Outbox', { monitoring: {} }).addConsumer(shipping, { handler })
  },
  'an operator': (cdk, stack) => {
    const role = new cdk.aws_iam.Role(stack, 'Operator', {
      assumedBy: new cdk.aws_iam.AccountRootPrincipal(),
    })
    new TransactionalOutbox(stack, 'Outbox').grantOperate(role)
  },
  'a guarded table': (cdk, stack) => {
    new TransactionalOutbox(stack, 'Outbox', { table: newTable(cdk, stack) }).guardTable()
  },
  'a guarded bus that has another statement': (cdk, stack) => {
    const eventBus = new cdk.aws_events.EventBus(stack, 'Bus', { eventBusName: 'orders' })
    new cdk.aws_events.CfnEventBusPolicy(stack, 'Partner', { eventBusName: 'orders', statementId: 'Partner' })
    new TransactionalOutbox(stack, 'Outbox', { eventBus }).guardEventBus()
  },
  'a key, and an archive of its bus': (cdk, stack) => {
    const encryptionKey = new cdk.aws_kms.Key(stack, 'Key')
    const eventBus = new cdk.aws_events.EventBus(stack, 'Bus', {
      eventBusName: 'orders',
      kmsKey: encryptionKey,
    })
    new TransactionalOutbox(stack, 'Outbox', { encryptionKey, eventBus, eventArchive: {} })
  },
  'more readers of the stream': (cdk, stack) => {
    const { table, redriveFunction: target } = new TransactionalOutbox(stack, 'Outbox')
    for (const id of ['One', 'Two'])
      new cdk.aws_lambda.CfnEventSourceMapping(stack, id, {
        functionName: target.functionName,
        eventSourceArn: table.tableStreamArn,
      })
  },
  'a topic in another stack than the consumer': (cdk, stack) => {
    const home = new cdk.Stack(stack.node.root as firstCdk.App, 'Home', { env: stack.env })
    const topic = new cdk.aws_sns.Topic(home, 'Alarms')
    const outbox = new TransactionalOutbox(home, 'Outbox', { monitoring: { topic } })
    const handler = newFunction(cdk, stack, 'Handler')
    new OutboxConsumer(stack, 'Shipping', shipping, { outbox, handler })
  },
}

describe('an app with a second copy of aws-cdk-lib', () => {
  it.each(Object.entries(APPS))('gets the same template and warnings for %s', (_, build) => {
    const [expected, actual] = [firstCdk, secondCdk].map((cdk) => {
      const stack = newStack(cdk)
      build(cdk, stack)
      return { template: Template.fromStack(stack).toJSON(), warnings: warningsOf(stack) }
    })
    expect(actual).toEqual(expected)
  })

  it("keeps the export of its bus's name, which a deployed consumer's stack imports", () => {
    const stack = newStack(secondCdk)
    const team = new secondCdk.Stack(stack.node.root as firstCdk.App, 'Team', { env: stack.env })
    const eventBus = new secondCdk.aws_events.EventBus(stack, 'Bus', { eventBusName: 'orders' })
    new TransactionalOutbox(stack, 'Outbox', { eventBus, monitoring: {} }).addConsumer(shipping, {
      handler: newFunction(secondCdk, team, 'Handler'),
    })
    Template.fromStack(team).hasResourceProperties('AWS::Events::Rule', {
      EventBusName: { 'Fn::ImportValue': Match.stringLikeRegexp('^Shop:ExportsOutputRefBus') },
    })
  })

  it('gets an error that names what its table lacks', () => {
    const stack = newStack(secondCdk)
    new TransactionalOutbox(stack, 'Outbox', {
      table: newTable(secondCdk, stack, { globalSecondaryIndexes: [] }),
    })
    expect(messageOf(() => Template.fromStack(stack))).toContain('Add `OUTBOX_INDEX`')
  })

  it('gets that error even if it vouches for the table with `tableHas`', () => {
    const stack = newStack(secondCdk)
    const table = newTable(secondCdk, stack, { timeToLiveAttribute: undefined })
    const outbox = new TransactionalOutbox(stack, 'Outbox', {
      monitoring: { topic: new secondCdk.aws_sns.Topic(stack, 'Pager') },
      table,
      tableHas: { ownerIndex: true, newImages: true, timeToLive: true },
    })
    outbox.addConsumer(shipping, {
      handler: newFunction(secondCdk, stack, 'Handler'),
      inbox: { table, tableHas: { timeToLive: true } },
    })
    expect(synthErrorsOf(stack)).toEqual(
      Array(2).fill(expect.stringContaining('The table needs time to live')),
    )
  })
})
