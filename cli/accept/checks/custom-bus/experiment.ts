// Experiments publish straight to the bus, as the person who runs the checks. Each has its own source, so the outbox's
// guard lets the events through and its consumers never see them.

import { randomUUID } from 'node:crypto'
import {
  EventBridgeV2Client,
  PutEventsCommand,
  type PutEventsRequestEntry,
  type PutEventsResultEntry,
} from '@aws-sdk/client-eventbridgev2'
import pMap from 'p-map'
import { classifyCustomBusEntry } from '../../../../lib/destination/event-bridge-errors.js'
import { CUSTOM_BUS_MAX_ENTRIES } from '../../../../lib/limits.js'
import { CannotRun, type CheckContext } from '../../check.js'
import { SOURCE } from '../../probe/protocol.js'
import { type InTurn, oneAtATime, poll } from '../context.js'
import { newMessages } from '../evidence.js'

/** An experiment's name is also the name of the stack output that holds its queue. Nothing subscribes to `Unheard`. */
export type Experiment = 'Activation' | 'Blocking' | 'Large' | 'Rate' | 'Unheard'

/** The `Blocking` experiment's queue rejects messages above `maxBytes`. Its subscriber retries for `retrySeconds`. */
export const BLOCKING = { maxBytes: 4096, retrySeconds: 60 } as const

export const SUBSCRIBER_TYPE = 'AWS::EventsV2::Subscriber'
export const PAGE = 'docs/custom-event-bus.md'

export function sourceOf(experiment: Experiment): string {
  return `${SOURCE}.${experiment}`
}

interface SubscriberSettings {
  readonly name: string
  readonly busArn: string
  readonly roleArn: string
  readonly queueArn: string
  readonly source: string
  readonly fifo?: boolean
}

/** Each event is a message group of its own, so any waiting is caused by the subscriber and not by SQS. */
const OWN_ID = '{% $events.SystemMetadata.DeduplicationId %}'

export function subscriberProperties({
  name,
  busArn,
  roleArn,
  queueArn,
  source,
  fifo,
}: SubscriberSettings): object {
  return {
    Name: name,
    EventBusArn: busArn,
    Type: fifo ? 'FIFO' : 'UNORDERED',
    StartingPosition: 'LATEST',
    FilterConfiguration: {
      Filters: [{ Scope: 'SYSTEM_METADATA', Pattern: JSON.stringify({ 'aws:Source': [source] }) }],
    },
    InvokeConfiguration: {
      TargetArn: queueArn,
      RoleArn: roleArn,
      SqsParameters: fifo ? { MessageGroupId: OWN_ID, MessageDeduplicationId: OWN_ID } : undefined,
    },
  }
}

export interface TestEvent {
  readonly id: string
  readonly entry: PutEventsRequestEntry
}

/** Creates an event for an experiment. By default it is tiny and has a group of its own. */
export function testEvent(
  experiment: Experiment,
  { group, bytes = 0 }: { readonly group?: string; readonly bytes?: number } = {},
): TestEvent {
  const id = randomUUID()
  const Detail = JSON.stringify({ id, padding: 'x'.repeat(bytes) })
  const SystemMetadata = { DeduplicationId: id, EventGroupId: group ?? id }
  return { id, entry: { Source: sourceOf(experiment), DetailType: 'Experiment', Detail, SystemMetadata } }
}

export interface Outcome extends TestEvent {
  /** The entry's success code or error code. */
  readonly code: string
  /** How the relay would classify the response. */
  readonly kind: ReturnType<typeof classifyCustomBusEntry>['kind']
  readonly answer: PutEventsResultEntry | undefined
  /** The SDK repeated the call, so an earlier attempt may have stored the event. */
  readonly wasRetried: boolean
}

const PARALLEL_CALLS = 20

/** Sends up to 100 events in each call, and makes the calls in parallel. */
export async function publish(
  { client, output }: CheckContext,
  events: readonly TestEvent[],
): Promise<Outcome[]> {
  const size = CUSTOM_BUS_MAX_ENTRIES
  const calls = Array.from({ length: Math.ceil(events.length / size) }, (_, index) =>
    events.slice(index * size, (index + 1) * size),
  )
  const send = async (batch: readonly TestEvent[]): Promise<Outcome[]> => {
    const command = new PutEventsCommand({
      EventBusArn: output('Bus'),
      Entries: batch.map(({ entry }) => entry),
    })
    const { Entries = [], $metadata } = await client(EventBridgeV2Client).send(command)
    return batch.map((event, index) => {
      const answer = Entries[index]
      const code = answer?.ErrorCode || answer?.SuccessCode || 'no code'
      return {
        ...event,
        code,
        kind: classifyCustomBusEntry(answer).kind,
        answer,
        wasRetried: ($metadata.attempts ?? 1) > 1,
      }
    })
  }
  return (await pMap(calls, send, { concurrency: PARALLEL_CALLS })).flat()
}

/** Publishes events that only prepare an experiment. @throws CannotRun if the bus rejects one */
export async function mustPublish(context: CheckContext, events: readonly TestEvent[]): Promise<void> {
  const rejected = (await publish(context, events)).filter(isRejected)
  if (rejected.length > 0)
    throw new CannotRun(`The bus rejected the test's events with ${codesOf(rejected)}.`)
}

/**
 * Publishes an event that may be invalid, and describes the response. The bus may reject the entry or the whole call.
 */
export async function answerTo(
  context: CheckContext,
  event: TestEvent,
): Promise<{ readonly code: string; readonly isAccepted: boolean }> {
  try {
    const outcomes = await publish(context, [event])
    return { code: codesOf(outcomes), isAccepted: !outcomes.some(isRejected) }
  } catch (error) {
    const { name, $metadata } = error as Error & { $metadata?: { httpStatusCode?: number } }
    if (name !== 'InvalidInputException' && $metadata?.httpStatusCode !== 413) throw error
    return { code: `${name} for the whole call`, isAccepted: false }
  }
}

export function isRejected({ kind }: Outcome): boolean {
  return kind !== 'accepted'
}

export function codesOf(outcomes: readonly Outcome[]): string {
  return [...new Set(outcomes.map(({ code }) => code))].sort().join(' and ')
}

/** Runs large uploads one at a time, because each needs all the bandwidth of the user's machine. */
export const inTurn: InTurn = oneAtATime()

/** An event in a queue, or a subscriber's record that it gave up on the event. */
export interface Sighting {
  /** When the message reached the queue, by AWS's clock. */
  readonly at: number
  /** When the bus got the event, to the second. ISO 8601. */
  readonly time?: string
  readonly errorCode?: string
  readonly retryAttempts?: number
  readonly failedMessages?: readonly { readonly deduplicationId?: string; readonly eventGroupId?: string }[]
}

interface MessageBody extends Omit<Sighting, 'at'> {
  readonly detail?: { readonly id?: string }
}

/** Sightings, keyed by the ID of the test event. */
export type Sightings = ReadonlyMap<string | undefined, Sighting>

/** Returns a function that reads the queue's new messages, and returns all that it has seen. */
export function queueReader(
  context: CheckContext,
  queue: Experiment | `${Experiment}Failures`,
): () => Promise<Sightings> {
  const seen = new Map<string | undefined, Sighting>()
  return async () => {
    for await (const { Body = '{}', Attributes } of newMessages(context, queue)) {
      const { detail, ...rest }: MessageBody = JSON.parse(Body)
      for (const id of rest.failedMessages?.map((failed) => failed.deduplicationId) ?? [detail?.id])
        if (!seen.has(id)) seen.set(id, { ...rest, at: Number(Attributes?.SentTimestamp) })
    }
    return seen
  }
}

/** Waits until the subscriber delivers, and returns its queue's reader. Before that, a missing event proves nothing. */
export async function activeQueue(
  context: CheckContext,
  experiment: Experiment,
): Promise<() => Promise<Sightings>> {
  const read = queueReader(context, experiment)
  const ping = async (): Promise<boolean> => {
    await mustPublish(context, [testEvent(experiment)])
    return (await read()).size > 0
  }
  if (await poll(context, { within: 60 }, ping, Boolean)) return read
  throw new CannotRun(`The subscriber ${experiment} delivered no ordinary event in 60 s.`)
}

export function seconds(milliseconds: number): string {
  return `${Math.round(milliseconds / 1000)} s`
}
