import { CloudFormationClient, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { EventBridgeClient, ListRulesCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge'
import {
  GetEventSourceMappingCommand,
  GetFunctionConfigurationCommand,
  LambdaClient,
  ListEventSourceMappingsCommand,
} from '@aws-sdk/client-lambda'
import { GetQueueAttributesCommand, GetQueueUrlCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { CONSUMER_TARGET_ID, routeDescription } from '../../../../../lib/deployed-names.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import type { ConsumerQueue } from '../../../../commands/shared/deployment/consumer-queue.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { namedQueue } from '../../../../commands/shared/deployment/find-consumers.js'

const FUNCTION = 'arn:aws:lambda:eu-west-1:111122223333:function:f'
const SHIPPING = { name: 'Shipping', stack: 'Shop' }
const urlOf = (queue: string): string => `https://sqs.eu-west-1.amazonaws.com/111122223333/${queue}`
/** The functions that the last call of `findIn` read. */
let readFunctions: string[] = []

/** Calls `namedQueue` on a stack whose consumer Shipping reads these queues and has these variables. */
async function findIn(
  queues: readonly string[],
  wanted: { name: string; stack: string; queueUrl?: string } = SHIPPING,
  variables: Readonly<Record<string, string>> = {},
): Promise<ConsumerQueue> {
  readFunctions = []
  const cloudFormation = new CloudFormationClient({ region: 'eu-west-1' })
  const lambda = new LambdaClient({ region: 'eu-west-1' })
  const sqs = new SQSClient({ region: 'eu-west-1' })
  const summary = (ResourceType: string, PhysicalResourceId: string) => ({
    ResourceType,
    PhysicalResourceId,
    LogicalResourceId: PhysicalResourceId,
    LastUpdatedTimestamp: new Date(0),
    ResourceStatus: 'CREATE_COMPLETE' as const,
  })
  mockClient(cloudFormation)
    .on(ListStackResourcesCommand)
    .callsFake(({ StackName }) => ({
      StackResourceSummaries:
        StackName === 'Root'
          ? [summary('AWS::CloudFormation::Stack', 'arn:aws:cloudformation:eu-west-1:1:stack/Shop/uuid')]
          : [
              summary('AWS::Lambda::Function', 'f'),
              summary('AWS::Lambda::Function', 'route'),
              summary('AWS::SQS::Queue', 'ShippingUndeliveredQueue0123ABCD'),
              ...queues.map((queue) => summary('AWS::Lambda::EventSourceMapping', queue)),
            ],
    }))
  mockClient(lambda)
    .on(GetFunctionConfigurationCommand)
    .callsFake(({ FunctionName }) => {
      readFunctions.push(FunctionName)
      const Variables =
        FunctionName === 'f'
          ? { OUTBOX_CONSUMER_NAME: 'Shipping', OUTBOX_CONSUMER_DEFINITION: 'Shipping', ...variables }
          : {}
      return { FunctionArn: FUNCTION.replace(/f$/, FunctionName), Environment: { Variables } }
    })
    .on(ListEventSourceMappingsCommand)
    .resolves({})
    .on(GetEventSourceMappingCommand)
    .callsFake(({ UUID }) => {
      if (UUID.startsWith('denied')) throw Object.assign(new Error(UUID), { name: 'AccessDeniedException' })
      return { FunctionArn: FUNCTION, EventSourceArn: `arn:aws:sqs:eu-west-1:111122223333:${UUID}` }
    })
  mockClient(sqs)
    .on(GetQueueUrlCommand)
    .callsFake(({ QueueName }) => ({ QueueUrl: urlOf(QueueName) }))
    .on(GetQueueAttributesCommand)
    .resolves({})
  const events = new EventBridgeClient({ region: 'eu-west-1' })
  mockClient(events)
    .on(ListRulesCommand)
    .resolves({ Rules: [{ Name: 'rule', Description: routeDescription('Shipping') }] })
    .on(ListTargetsByRuleCommand)
    .resolves({
      Targets: [{ Id: CONSUMER_TARGET_ID, Arn: 'arn:aws:sqs:eu-west-1:111122223333:ShippingQueue' }],
    })
  const outbox = { eventBusArn: 'arn:aws:events:eu-west-1:111122223333:event-bus/shop', environment: {} }
  const clients = { ...awsClients({}), cloudFormation, events, lambda, sqs }
  const deployment = createDeployment(clients, outbox as OutboxResources)
  return (
    await namedQueue(deployment, wanted.name, { consumerStack: wanted.stack, toQueue: wanted.queueUrl })
  ).queue
}

describe('a consumer in a named stack', () => {
  it('returns the only queue that the function reads', async () => {
    expect(await findIn(['ShippingQueue'])).toMatchObject({ queueUrl: urlOf('ShippingQueue') })
  })

  it.each(['Shop', 'Root'])(
    'finds it from the stack %s, and reads only functions that have a queue',
    async (stack) => {
      expect(await findIn(['ShippingQueue'], { ...SHIPPING, stack })).toMatchObject({
        queueUrl: urlOf('ShippingQueue'),
      })
      expect(readFunctions).toEqual(['f'])
    },
  )

  it('picks the queue in OUTBOX_CONSUMER_QUEUE_URL among several', async () => {
    const variables = { OUTBOX_CONSUMER_QUEUE_URL: urlOf('ShippingQueue') }
    expect(await findIn(['Commands', 'ShippingQueue'], SHIPPING, variables)).toMatchObject({
      queueUrl: urlOf('ShippingQueue'),
    })
  })

  it('does not guess between several queues', async () => {
    await expect(findIn(['Commands', 'ShippingQueue'])).rejects.toThrow(
      'Consumer Shipping of stack Shop reads several queues: choose the one that its rule fills with --to-queue <url>. They are Commands, ShippingQueue',
    )
  })

  it('accepts --to-queue only for a queue that the function reads', async () => {
    const queues = ['Commands', 'ShippingQueue']
    const withQueue = (queue: string) => ({ ...SHIPPING, queueUrl: urlOf(queue) })
    expect(await findIn(queues, withQueue('ShippingQueue'))).toMatchObject({
      queueUrl: urlOf('ShippingQueue'),
    })
    await expect(findIn(queues, withQueue('Billing'))).rejects.toThrow(
      `Expected --to-queue to be a queue that consumer Shipping of stack Shop reads, got ${urlOf('Billing')}. It reads Commands, ShippingQueue`,
    )
  })

  it("does not take the function's other queue if a denial shows that a mapping is gone", async () => {
    await expect(findIn(['Commands', 'denied on resource: *'])).rejects.toThrow('--to-queue')
  })

  it.each([
    ['ShippingMapping0123ABCD', 'denied on resource: *'],
    ['ShippingQueue', 'denied on resource: *'],
    ['ShippingQueue', 'denied on resource: arn'],
  ])('takes the queue of %s although another mapping is %s', async (own, other) => {
    expect(await findIn([own, other])).toMatchObject({ queueUrl: urlOf(own) })
  })

  it('fails if the function reads no queue', async () => {
    await expect(findIn([])).rejects.toThrow('Consumer Shipping of stack Shop reads no queue')
  })
})
