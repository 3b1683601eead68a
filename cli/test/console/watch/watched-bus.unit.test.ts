import {
  EventBridgeClient,
  ListRulesCommand,
  ListTargetsByRuleCommand,
  type Rule,
} from '@aws-sdk/client-eventbridge'
import {
  GetFunctionConfigurationCommand,
  LambdaClient,
  ListEventSourceMappingsCommand,
} from '@aws-sdk/client-lambda'
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import type { LocalCloud, RecordedCall } from '../../../../local/cloud/index.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { EventIds } from '../../../console/watch/event-ids.js'
import { findLanes } from '../../../console/watch/find-lanes.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { FunctionCounts } from '../../../console/watch/resource-counts.js'
import { WatchedBus } from '../../../console/watch/watched-bus.js'
import { WatchedLane } from '../../../console/watch/watched-lane.js'

const region = { region: 'us-east-1' }
const [events, lambda, sqs] = [new EventBridgeClient(region), new LambdaClient(region), new SQSClient(region)]
const [bridge, functions, queues] = [mockClient(events), mockClient(lambda), mockClient(sqs)]
const QUEUE = 'arn:aws:sqs:us-east-1:000000000000:Invitations'
const DEAD = `${QUEUE}-dead`
const cloud = {
  clock: { now: () => 0 },
  resources: (type: string) =>
    type === 'AWS::Lambda::Function'
      ? [{ ref: 'Inviting' }]
      : [QUEUE, DEAD].map((Arn) => ({ ref: `url:${Arn}`, attributes: { Arn } })),
} as unknown as LocalCloud

const CUSTOM_BUS = `arn:aws:events:us-east-1:000000000000:event-busv2/Bus/${'a'.repeat(25)}`
const Filters = [{ Scope: 'SYSTEM_METADATA', Pattern: '{"aws:DetailType":["Invited"]}' }]
const customBus = {
  subscribers: async () =>
    [CUSTOM_BUS, 'another'].map((eventBusArn) => ({
      arn: 'subscriber/Guests/1',
      eventBusArn,
      targetArn: QUEUE,
    })),
  client: { send: async () => ({ FilterConfiguration: { Filters } }) },
}

const ids = new EventIds()
const journeys = new Journeys()
const steps = (eventId: string) => journeys.find(eventId)?.steps.map(({ text }) => text)

interface Watched {
  readonly bus: WatchedBus
  readonly lanes: readonly WatchedLane[]
}

/** A bus with two rules, whose common queue the function `Inviting` reads. */
async function busOf(
  rule: Rule,
  bus = 'arn:aws:events:us-east-1:000000000000:event-bus/Bus',
): Promise<Watched> {
  bridge.on(ListRulesCommand).resolves({ Rules: ['Invited', 'Again'].map((Name) => ({ Name, ...rule })) })
  bridge.on(ListTargetsByRuleCommand).resolves({ Targets: [{ Id: '1', Arn: QUEUE }] })
  const FunctionArn = 'arn:aws:lambda:us-east-1:000000000000:function:Inviting'
  const mapping = { EventSourceArn: QUEUE, FunctionArn }
  functions.on(ListEventSourceMappingsCommand).resolves({ EventSourceMappings: [mapping] })
  functions.on(GetFunctionConfigurationCommand).resolves({})
  const policy = { deadLetterTargetArn: DEAD, maxReceiveCount: 2 }
  queues.on(GetQueueAttributesCommand).resolves({ Attributes: { RedrivePolicy: JSON.stringify(policy) } })
  const clients = { events, lambda, sqs, customBus: async () => customBus } as unknown as AwsClients
  const options = { clients, cloud, functions: new FunctionCounts(), journeys, ids, tables: () => new Map() }
  const lanes = await findLanes(clients, cloud, [bus], (id) => id)
  return {
    bus: new WatchedBus(bus, 'Bus', options),
    lanes: lanes.map((lane) => new WatchedLane(lane, options)),
  }
}

function publish({ bus, lanes }: Watched, eventId: string, type: string): void {
  const envelope = { 'detail-type': type }
  bus.onEvent({ busName: 'Bus', envelope, detailText: `{"metadata":{"eventId":"${eventId}"}}` }, lanes)
}

it('shows that no rule matched an event', async () => {
  const rule = { EventPattern: '{"detail-type":["Invited"]}' }
  const bus = await busOf(rule)
  publish(bus, 'invited', 'Invited')
  publish(bus, 'other', 'Renamed')
  publish(await busOf({ ...rule, State: 'DISABLED' }), 'disabled', 'Invited')
  expect(steps('invited')).toEqual(['On the bus Bus'])
  expect(steps('other')).toEqual(['On the bus Bus', 'No rule with a target matched it'])
  expect(steps('disabled')).toEqual(steps('other'))
})

it('shows a consumer with two rules once', async () => {
  expect((await busOf({})).lanes).toMatchObject([{ lane: { routes: [{ id: 'Invited' }, { id: 'Again' }] } }])
})

it('does not show the heartbeat rule as a consumer', async () => {
  expect((await busOf({ Name: 'Outbox/Monitoring/HeartbeatRule' })).lanes).toEqual([])
})

it("follows events through a v2 bus and its subscriber's batches", async () => {
  const { bus, lanes } = await busOf({}, CUSTOM_BUS)
  const detail = (eventId: string): string => JSON.stringify({ metadata: { eventId } })
  const event = (eventId: string, type = 'Invited') => ({
    busName: 'Bus',
    eventGroupId: 'guest',
    envelope: { 'detail-type': type },
    detailText: detail(eventId),
  })
  publish({ bus, lanes }, 'on the classic bus of the same name', 'Invited')
  for (const id of ['sent', 'rejected']) bus.onEvent(event(id), lanes)
  bus.onEvent(event('unwanted', 'Renamed'), lanes)
  bus.onDeduplicated(event('sent'))
  const at = new Date(0)
  lanes[0]?.onMetric({
    namespace: 'AWS/EventsV2',
    name: 'FilterMatched',
    dimensions: { Subscriber: 'Guests/1' },
    value: 1,
    at,
  })
  const Entries = ['sent', 'rejected'].map((Id) => ({ Id, MessageBody: detail(Id) }))
  lanes[0]?.onCall({
    service: 'sqs',
    operation: 'SendMessageBatch',
    caller: { kind: 'service' },
    input: { QueueUrl: `url:${QUEUE}`, Entries },
    failedEntryIds: ['rejected'],
    at,
  } as unknown as RecordedCall)
  expect([bus.state(), lanes[0]?.state([bus])]).toMatchObject([
    { accepted: 3, deduplicated: 1 },
    { matched: 1, failing: 1 },
  ])
  expect(steps('sent')).toEqual([
    bus.step,
    'Sent again, and the bus dropped the repeat',
    'Matched by the subscriber of subscriber/Guests/1, and put into its queue',
  ])
  expect(steps('unwanted')).toEqual([bus.step, 'No subscriber matched it'])
  expect(steps('rejected')).toEqual([bus.step, expect.stringContaining('SQS rejected')])
})
