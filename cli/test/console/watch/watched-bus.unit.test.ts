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
import { jsonResponse, type LocalCloud, type RecordedCall } from '../../../../local/cloud/index.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { EventIds } from '../../../console/watch/event-ids.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { LastTries } from '../../../console/watch/lane-counts.js'
import { MessageTrail } from '../../../console/watch/message-trail.js'
import { FunctionCounts } from '../../../console/watch/resource-counts.js'
import { WatchedBus } from '../../../console/watch/watched-bus.js'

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
const trail = new MessageTrail(ids, { onReceived: () => undefined })
const journeys = new Journeys()
const steps = (eventId: string) => journeys.find(eventId)?.steps.map(({ text }) => text)

/** A bus with one rule, whose queue the function `Inviting` reads. */
async function busOf(
  rule: Rule,
  bus = 'arn:aws:events:us-east-1:000000000000:event-bus/Bus',
): Promise<WatchedBus> {
  bridge.on(ListRulesCommand).resolves({ Rules: [{ Name: 'Invited', Arn: 'rule', ...rule }] })
  bridge.on(ListTargetsByRuleCommand).resolves({ Targets: [{ Id: '1', Arn: QUEUE }] })
  const FunctionArn = 'arn:aws:lambda:us-east-1:000000000000:function:Inviting'
  const mapping = { EventSourceArn: QUEUE, FunctionArn }
  functions.on(ListEventSourceMappingsCommand).resolves({ EventSourceMappings: [mapping] })
  functions.on(GetFunctionConfigurationCommand).resolves({})
  const policy = { deadLetterTargetArn: DEAD, maxReceiveCount: 2 }
  queues.on(GetQueueAttributesCommand).resolves({ Attributes: { RedrivePolicy: JSON.stringify(policy) } })
  deadLetters(0)
  return WatchedBus.of({
    clients: { events, lambda, sqs, customBus: async () => customBus } as unknown as AwsClients,
    cloud,
    bus,
    functions: new FunctionCounts(),
    journeys,
    ids,
    trail,
    pathOf: (id) => id,
  })
}

function deadLetters(count: number): void {
  const Attributes = { ApproximateNumberOfMessages: String(count) }
  queues.on(GetQueueAttributesCommand, { QueueUrl: `url:${DEAD}` }).resolves({ Attributes })
}

/** Simulates one more poll of the queue by Lambda. */
async function polled(bus: WatchedBus): Promise<void> {
  const input = { QueueUrl: `url:${QUEUE}` }
  const caller = { kind: 'service', name: 'lambda.amazonaws.com' }
  bus.onCall({ service: 'sqs', operation: 'ReceiveMessage', input, caller } as unknown as RecordedCall)
  await bus.refresh()
}

function publish(bus: WatchedBus, eventId: string, type: string): void {
  const envelope = { 'detail-type': type }
  bus.onEvent({ busName: 'Bus', envelope, detailText: `{"metadata":{"eventId":"${eventId}"}}` })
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

it('shows why a consumer failed, and that it gave up on the event', async () => {
  const bus = await busOf({ EventPattern: '{"detail-type":["Invited"]}' })
  const log = (level: string, errorCode: string): void => {
    const line = JSON.stringify({ level, eventId: 'failing', errorCode })
    for (const functionName of ['Inviting', 'Another']) bus.onLogLine({ functionName, line })
  }
  publish(bus, 'failing', 'Invited')
  await polled(bus)
  for (const times of [1, 2]) {
    bus.onReceived('failing', `url:${QUEUE}`, times)
    log('WARN', 'Slow')
    log('ERROR', 'NoSuchGuest')
    // This line comes from `onError`, in the same try.
    log('ERROR', 'TypeError')
    await polled(bus)
  }
  expect(journeys.find('failing')?.givenUpBy.size).toBe(0)
  deadLetters(1)
  await polled(bus)
  expect(journeys.find('failing')?.steps.slice(1)).toMatchObject([
    { text: 'Handed to Invited', times: 2 },
    { text: 'Invited failed to handle it: NoSuchGuest', times: 2, isProblem: true },
    { text: 'In the dead-letter queue of Invited', times: 1, isProblem: true },
  ])
  expect([...(journeys.find('failing')?.givenUpBy ?? [])]).toEqual(['Invited'])
})

it("shows the consumer's own dead letter as handled only after a redrive", async () => {
  const bus = await busOf({ EventPattern: '{"detail-type":["Invited"]}' })
  const MessageBody = '{"metadata":{"eventId":"refused"}}'
  const call = (operation: string, queue: string, caller: object): void => {
    const input = { QueueUrl: `url:${queue}`, MessageBody, Entries: [{ ReceiptHandle: 'receipt' }] }
    bus.onCall({ operation, input, caller, at: new Date(0) } as unknown as RecordedCall)
  }
  const deliver = async (deadLetterSender: string): Promise<void> => {
    const receive = { service: 'sqs', operation: 'ReceiveMessage', caller: { kind: 'service' }, input: {} }
    const Messages = [{ ReceiptHandle: 'receipt', Body: MessageBody }]
    await trail.interceptor(receive as never, async () => jsonResponse({ Messages }), undefined as never)
    bus.onReceived('refused', `url:${QUEUE}`, 1)
    call('SendMessage', DEAD, { kind: 'function', name: deadLetterSender })
    call('DeleteMessageBatch', QUEUE, { kind: 'service' })
  }
  await deliver('Inviting')
  expect(steps('refused')).toEqual(['Handed to Invited', 'In the dead-letter queue of Invited'])
  expect([...journeys.of('refused').givenUpBy]).toEqual(['Invited'])
  // Another consumer may share the dead-letter queue.
  await deliver('Another')
  expect(steps('refused')?.at(-1)).toBe('Handled by Invited')
  expect([...journeys.of('refused').givenUpBy]).toEqual([])
  expect(bus.lanes()).toMatchObject([{ consumer: { consumed: 1 } }])
})

it('shows a crash in the journeys of the events that the invocation had', async () => {
  const bus = await busOf({ EventPattern: '{"detail-type":["Invited"]}' })
  const common = { functionName: 'Inviting', at: new Date(0) }
  for (const id of ['crashes', 'passes']) {
    publish(bus, id, 'Invited')
    const Records = [{ eventSourceARN: QUEUE, body: `{"detail":{"metadata":{"eventId":"${id}"}}}` }]
    bus.onInvocation({
      kind: 'begin',
      ...common,
      requestId: id,
      payloadBytes: 1,
      payload: JSON.stringify({ Records }),
    })
  }
  bus.onInvocation({ kind: 'end', ...common, requestId: 'crashes', errorType: 'Runtime.ImportModuleError' })
  bus.onInvocation({ kind: 'end', ...common, requestId: 'passes' })
  expect(steps('crashes')?.at(-1)).toMatch(/^Invited crashed: Runtime.ImportModuleError/)
  expect(steps('passes')).toEqual(['On the bus Bus'])
})

it('does not show the heartbeat rule as a consumer', async () => {
  expect((await busOf({ Name: 'Outbox/Monitoring/HeartbeatRule' })).lanes()).toEqual([])
})

it('attributes a dead letter to the event whose last try began first', () => {
  const tries = new LastTries()
  for (const eventId of ['done', 'first', 'second', 'third']) tries.add(eventId)
  tries.delete('done')
  expect([tries.dead(7), tries.dead(9), tries.dead(0), tries.dead(1)]).toEqual([
    [],
    ['first', 'second'],
    [],
    ['third'],
  ])
})

it("follows events through a custom bus and its subscriber's batches", async () => {
  const bus = await busOf({}, CUSTOM_BUS)
  const detail = (eventId: string): string => JSON.stringify({ metadata: { eventId } })
  const event = (eventId: string, type = 'Invited') => ({
    busName: 'Bus',
    eventGroupId: 'guest',
    envelope: { 'detail-type': type },
    detailText: detail(eventId),
  })
  publish(bus, 'on the classic bus of the same name', 'Invited')
  bus.onEvent(event('sent'))
  bus.onEvent(event('unwanted', 'Renamed'))
  bus.onDeduplicated(event('sent'))
  const at = new Date(0)
  bus.onMetric({
    namespace: 'AWS/EventsV2',
    name: 'FilterMatched',
    dimensions: { Subscriber: 'Guests/1' },
    value: 1,
    at,
  })
  const Entries = ['sent', 'rejected'].map((Id) => ({ Id, MessageBody: detail(Id) }))
  bus.onCall({
    operation: 'SendMessageBatch',
    caller: { kind: 'service' },
    input: { QueueUrl: `url:${QUEUE}`, Entries },
    failedEntryIds: ['rejected'],
    at,
  } as unknown as RecordedCall)
  expect([bus.accepted, bus.deduplicated, bus.lanes()]).toMatchObject([2, 1, [{ matched: 1 }]])
  expect(steps('sent')).toEqual([
    bus.step,
    'Sent again, and the bus dropped the repeat',
    'Matched by the subscriber of subscriber/Guests/1, and put into its queue',
  ])
  expect(steps('unwanted')).toEqual([bus.step, 'No subscriber matched it'])
  expect(steps('rejected')).toEqual([expect.stringContaining('SQS rejected')])
})
