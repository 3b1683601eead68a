import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  CreateEventBusCommand,
  DescribeEventBusCommand,
  EventBridgeClient,
} from '@aws-sdk/client-eventbridge'
import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { TransactionalOutbox } from '../../lib/cdk/index.js'
import { Outbox } from '../../lib/index.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { startCloud, startStacks } from '../../local/test/support/start-cloud.js'
import type { StackContent } from '../../local/test/support/write-assembly.js'
import { thingHappened } from '../support/events.js'

const BUS = { Type: 'AWS::Events::EventBus', Properties: { Name: 'company' } }
const ruleOn = (EventBusName: string): unknown => ({
  Type: 'AWS::Events::Rule',
  Properties: { EventBusName, EventPattern: { source: ['shop'] } },
})
const parameterWithValue = (Value: string): unknown => ({
  Type: 'AWS::SSM::Parameter',
  Properties: { Type: 'String', Value },
})

describe('an imported bus', () => {
  it('gets the events of an outbox although it has no rule and belongs to another account', async () => {
    const app = new App()
    const stack = new Stack(app, 'Shop')
    const eventBus = EventBus.fromEventBusArn(
      stack,
      'Bus',
      'arn:aws:events:us-east-1:999988887777:event-bus/company',
    )
    new TransactionalOutbox(stack, 'Outbox', { source: 'shop', eventBus, monitoring: false })
    const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
    onTestFinished(() => cloud.stop())
    const client = new DynamoDBClient(cloud.clientConfig)
    onTestFinished(() => client.destroy())
    const tableName = cloud.resources('AWS::DynamoDB::GlobalTable')[0]?.ref ?? ''
    const event = thingHappened.create({ aggregateId: 'a', data: { text: 'Hello' } })
    await new Outbox({ tableName, source: 'shop', client }).transact((tx) => tx.publish(event))
    expect((await cloud.waitForEvent(({ detailText }) => detailText.includes(event.eventId))).busName).toBe(
      'company',
    )
  })

  it('is taken over by a later stack that declares it, with a warning about the order', async () => {
    const cloud = await startStacks({
      stacks: {
        Consumer: { template: { Resources: { Rule: ruleOn('company') } } },
        Company: { template: { Resources: { Bus: BUS } } },
      },
    })
    expect(cloud.resources(BUS.Type).map(({ logicalId }) => logicalId)).toEqual(['Bus'])
    expect(cloud.warnings()).toEqual([
      expect.stringMatching(/^Rule used the bus 'company' before Bus created it/),
    ])
  })

  it('can be created by a test', async () => {
    const cloud = await startCloud({
      Name: parameterWithValue('arn:aws:events:us-east-1:000000000000:event-bus/company'),
    })
    const events = new EventBridgeClient(cloud.clientConfig)
    onTestFinished(() => events.destroy())
    expect(cloud.physicalId('company')).toBe('company')
    await events.send(new CreateEventBusCommand({ Name: 'company', Description: 'mine' }))
    expect((await events.send(new DescribeEventBusCommand({ Name: 'company' }))).Description).toBe('mine')
  })

  it('has its rules skipped if it is a partner bus', async () => {
    const cloud = await startCloud({ Rule: ruleOn('aws.partner/example.com/1') })
    expect(cloud.warnings()).toEqual(['Skipped Shop/Rule: partner event buses do not run here.'])
  })
})

describe('two stacks with the same bus name', () => {
  const stage = (environment: string): StackContent => ({
    environment,
    template: { Resources: { Bus: BUS } },
  })

  it('start without the second stack if they are for different accounts', async () => {
    const cloud = await startStacks({
      stacks: {
        Dev: stage('aws://111111111111/eu-west-1'),
        Prod: stage('aws://222222222222/eu-west-1'),
      },
    })
    expect(Object.keys(cloud.outputs)).toEqual(['Dev'])
    expect(cloud.warnings()).toEqual([
      expect.stringMatching(/^Skipped the stack Prod: Dev also has .*'company'/),
    ])
  })

  it('fail in one account, as on AWS', async () => {
    const same = stage('aws://111111111111/eu-west-1')
    await expect(startStacks({ stacks: { One: same, Two: same } })).rejects.toThrow('already exists')
  })
})

it.each([
  [{ 'table:order': 'id' }, "There is no stand-in 'table:order'. The app has: ssm:/size, table:orders."],
  [{ 'table:orders': 'id:X' }, "Expected the stand-in 'table:orders' to list keys, such as 'id'"],
  [{ 'ssm:/size': 3 as never }, "Expected the stand-in 'ssm:/size' to be a string"],
])('the cloud rejects the invalid stand-ins %j', async (standIns, message) => {
  const resources = {
    A: parameterWithValue('arn:aws:dynamodb:us-east-1:000000000000:table/orders'),
    B: parameterWithValue('{{resolve:ssm:/size}}'),
  }
  await expect(startCloud(resources, { standIns })).rejects.toThrow(message)
})
