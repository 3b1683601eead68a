import { CfnResource, type Stack } from 'aws-cdk-lib'
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { DeduplicationScope, FifoThroughputLimit, Queue, type QueueProps } from 'aws-cdk-lib/aws-sqs'
import type { CustomEventBus } from '../../lib/cdk/custom-bus.js'
import { encryptedQueue, grantSendOnly } from '../../lib/cdk/queue.js'
import { chain } from '../../lib/cdk/synth/deployment-order.js'
import { TransactionalOutbox } from '../../lib/cdk/transactional-outbox.js'
import { BLOCKING, SUBSCRIBER_TYPE, sourceOf, subscriberProperties } from './checks/custom-bus/experiment.js'
import { SOURCE } from './probe/protocol.js'
import { CONSUMERS } from './probe/service.js'
import { addOutputs, allow, probeFunction, recordEffects } from './stack-probe.js'

/** Adds what the checks of the v2 bus need. They all share one bus, because an account may have only five. */
export function addCustomBusResources(stack: Stack): void {
  const outbox = new TransactionalOutbox(stack, 'Main', {
    source: SOURCE,
    customEventBus: true,
    monitoring: {},
    verify: false,
  })
  const bus = outbox.customEventBus as CustomEventBus
  const common = { maxConcurrency: 2 }
  const standard = outbox.addConsumer(CONSUMERS.standard, {
    ...common,
    handler: probeFunction(stack, 'StandardConsumer'),
    startFrom: 'earliest',
  })
  const fifo = outbox.addConsumer(CONSUMERS.fifo, {
    ...common,
    handler: probeFunction(stack, 'FifoConsumer'),
    fifo: true,
  })
  recordEffects(standard)
  recordEffects(fifo)
  outbox.grantWrite(probeFunction(stack, 'Writer').grantPrincipal)
  probeFunction(stack, 'Relay', outbox.relayFunction.role)
  allow(probeFunction(stack, 'Neighbour'), ['events:PutEvents'], [bus.eventBusArn])
  addOutputs(stack, {
    StackName: stack.stackName,
    Region: stack.region,
    Bus: bus.eventBusArn,
    MainTable: outbox.table.tableName,
    FifoSubscriber: fifo.subscriber?.subscriberArn,
    FifoDimensions: stack.toJsonString(fifo.subscriber?.metric('EventsDelivered').dimensions),
    BusPolicy: stack.toJsonString(bus.policy),
  })
  // If AWS rejected the policy here, no check could run. A check deploys it from the output instead.
  bus.node.tryRemoveChild('Policy')

  addExperiments(stack, bus.eventBusArn)
  const resources = stack.node.findAll().filter(CfnResource.isCfnResource)
  chain(resources.filter(({ cfnResourceType }) => cfnResourceType === SUBSCRIBER_TYPE))
}

const FAST_FIFO: QueueProps = {
  fifo: true,
  deduplicationScope: DeduplicationScope.MESSAGE_GROUP,
  fifoThroughputLimit: FifoThroughputLimit.PER_MESSAGE_GROUP_ID,
}

/** Each experiment has its own subscriber and queue, so one that blocks its subscriber disturbs no other. */
function addExperiments(stack: Stack, busArn: string): void {
  const role = new Role(stack, 'DeliveryRole', {
    assumedBy: new ServicePrincipal('events.amazonaws.com', {
      conditions: { StringEquals: { 'aws:SourceAccount': stack.account } },
    }),
  })
  const { roleArn } = role
  const addQueue = (id: string, props: QueueProps = {}): Queue => {
    const queue = new Queue(stack, id, { ...encryptedQueue(undefined), ...props })
    grantSendOnly(role, queue)
    addOutputs(stack, { [id]: queue.queueUrl })
    return queue
  }
  const subscribe = ({ node, queueArn, fifo }: Queue, source: string, settings: object = {}): void => {
    const name = `${stack.stackName}-${node.id}`
    const properties = {
      ...subscriberProperties({ name, busArn, roleArn, queueArn, source, fifo }),
      ...settings,
    }
    new CfnResource(stack, `${node.id}Subscriber`, { type: SUBSCRIBER_TYPE, properties }).node.addDependency(
      role,
    )
  }

  // A standard queue, because a FIFO queue or an inbox would hide a duplicate that the bus let through.
  subscribe(addQueue('Arrivals'), SOURCE)
  subscribe(addQueue('Rate', FAST_FIFO), sourceOf('Rate'))
  // AWS promises no deduplication ID for a failure record, and a FIFO queue refuses a message that has none.
  const failures = addQueue('BlockingFailures', { fifo: true, contentBasedDeduplication: true })
  subscribe(
    addQueue('Blocking', { fifo: true, maxMessageSizeBytes: BLOCKING.maxBytes }),
    sourceOf('Blocking'),
    {
      RetryPolicy: { MaxRetryAttempts: 185, MaxEventAgeInSeconds: BLOCKING.retrySeconds },
      OnFailureConfiguration: { Arn: failures.queueArn },
    },
  )
  subscribe(addQueue('Large', { maxMessageSizeBytes: 1024 * 1024 }), sourceOf('Large'), {
    RetryPolicy: { MaxRetryAttempts: 2, MaxEventAgeInSeconds: 60 },
    OnFailureConfiguration: { Arn: addQueue('LargeFailures').queueArn },
  })
  addOutputs(stack, { DeliveryRole: roleArn, ActivationArn: addQueue('Activation').queueArn })
}
