import { DynamoDBClient, GetItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb'
import { type Message, ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb'
import { DEFAULT_KEYS } from '../../../lib/environment.js'
import { ATTRIBUTE, type Status } from '../../../lib/store/layout.js'
import type { StoredRow } from '../../../lib/store/outbox-store.js'
import { rowKey } from '../../../lib/store/row.js'
import { parseJson } from '../../../lib/util/json.js'
import type { CheckContext, Finding } from '../check.js'
import { type CommittedEvent, type Effect, type ItemKey, itemKey } from '../probe/protocol.js'
import { type Patience, poll, shared } from './context.js'
import type { Committed } from './probe.js'

// What the checks can see of an event: its row, its copies from the bus, and its effects in a consumer.

/**
 * The wait for something that normally takes a second. It allows for one throttled delivery, which SQS repeats after
 * two minutes.
 */
export const SOON: Patience = { within: 180 }
/** The wait for something that needs a sweep, or a stream mapping that is still starting. */
export const LATER: Patience = { within: 300, every: 10 }

/** @param table the output that holds the table's name */
export async function readItem(
  context: CheckContext,
  table: string,
  key: ItemKey,
): Promise<StoredRow | undefined> {
  const input = { TableName: context.output(table), Key: marshall(key), ConsistentRead: true }
  const { Item } = await context.client(DynamoDBClient).send(new GetItemCommand(input))
  return Item && unmarshall(Item)
}

/** Reads a partition of the main table. It must fit in one page. */
export async function readPartition(context: CheckContext, pk: string): Promise<StoredRow[]> {
  const { Items = [] } = await context.client(DynamoDBClient).send(
    new QueryCommand({
      TableName: context.output('MainTable'),
      KeyConditionExpression: 'pk = :pk',
      ExpressionAttributeValues: { ':pk': { S: pk } },
      ConsistentRead: true,
    }),
  )
  return Items.map((item) => unmarshall(item))
}

export function keyOfEvent(event: CommittedEvent): ItemKey {
  return { pk: rowKey(event, DEFAULT_KEYS).partition, sk: event.eventId }
}

export function readRow(
  context: CheckContext,
  outbox: string,
  event: CommittedEvent,
): Promise<StoredRow | undefined> {
  return readItem(context, `${outbox}Table`, keyOfEvent(event))
}

/** Returns whether the row reached that status in time. */
export async function reaches(
  context: CheckContext,
  outbox: string,
  event: CommittedEvent,
  status: Status,
): Promise<boolean> {
  return poll(
    context,
    LATER,
    async () => (await readRow(context, outbox, event))?.[ATTRIBUTE.status] === status,
    Boolean,
  )
}

/** A finding with the state of the event's row, because the table is gone by the time someone reads the report. */
export async function stuck(
  context: CheckContext,
  outbox: string,
  event: CommittedEvent,
  actual: string,
): Promise<Finding> {
  const row = await readRow(context, outbox, event)
  const shown = [ATTRIBUTE.status, ATTRIBUTE.shard, ATTRIBUTE.attempts, ATTRIBUTE.error]
  return {
    actual,
    detail: row === undefined ? 'The row is gone.' : `The row is ${JSON.stringify(row, shown)}.`,
  }
}

/**
 * How many empty polls mean that a queue is empty. A short poll asks only some of SQS's servers, and a long poll would
 * hold up the local clock.
 */
const EMPTY_POLLS = 3

async function receive(context: CheckContext, queue: string, VisibilityTimeout: number): Promise<Message[]> {
  for (let polls = 0; polls < EMPTY_POLLS; polls += 1) {
    const { Messages = [] } = await context.client(SQSClient).send(
      new ReceiveMessageCommand({
        QueueUrl: context.output(queue),
        MaxNumberOfMessages: 10,
        MessageSystemAttributeNames: ['SentTimestamp'],
        MessageAttributeNames: ['All'],
        VisibilityTimeout,
      }),
    )
    if (Messages.length > 0) return Messages
  }
  return []
}

/** Waits for a message that contains the text, and returns its body. The message is visible again a second later. */
export function peek(context: CheckContext, queue: string, text = ''): Promise<string | undefined> {
  return poll(
    context,
    LATER,
    async () => (await receive(context, queue, 1)).find(({ Body }) => Body?.includes(text))?.Body,
    Boolean,
  )
}

/** An event as it came out of a bus. */
export interface Arrival {
  readonly eventId: string | undefined
  readonly body: string
  readonly resources: readonly string[]
  /** When the event reached the queue, by SQS's clock. */
  readonly at: number
}

interface Envelope {
  readonly resources?: readonly string[]
  readonly detail?: { readonly metadata?: { readonly eventId?: string } }
}

/** Longer than any run, so a message that was read does not come back. */
const HIDE_SECONDS = 3600

/** Reads a queue until it is empty. Each message is returned only once in a run. */
export async function* newMessages(context: CheckContext, queue: string): AsyncGenerator<Message> {
  for (;;) {
    const messages = await receive(context, queue, HIDE_SECONDS)
    if (messages.length === 0) return
    yield* messages
  }
}

/** All checks share one reader of the queue, so that none takes another's messages. */
const arrivalReader = shared((context): (() => Promise<Arrival[]>) => {
  const seen = new Map<string | undefined, Arrival>()
  let reading: Promise<Arrival[]> | undefined
  const read = async (): Promise<Arrival[]> => {
    for await (const { MessageId, Body: body = '', Attributes } of newMessages(context, 'Arrivals')) {
      const { detail, resources = [] } = (parseJson(body) ?? {}) as Envelope
      seen.set(MessageId, {
        eventId: detail?.metadata?.eventId,
        body,
        resources,
        at: Number(Attributes?.SentTimestamp),
      })
    }
    return [...seen.values()].sort((a, b) => a.at - b.at)
  }
  return () => {
    reading ??= read().finally(() => {
      reading = undefined
    })
    return reading
  }
})

/** Waits until each event has come out of its bus. Returns the copies so far, oldest first. */
export function arrivalsOf(
  context: CheckContext,
  events: readonly CommittedEvent[],
  patience: Patience = SOON,
): Promise<Arrival[]> {
  const ids = new Set<string | undefined>(events.map(({ eventId }) => eventId))
  return poll(
    context,
    patience,
    async () => (await arrivalReader(context)()).filter(({ eventId }) => ids.has(eventId)),
    (arrivals) => missing(events, arrivals).length === 0,
  )
}

/** Waits until these events of one aggregate were handled. Returns the aggregate's effects so far, in order. */
export function effectsOf(
  context: CheckContext,
  events: Committed,
  patience: Patience = SOON,
): Promise<Effect[]> {
  const [{ aggregateType, aggregateId }] = events
  const read = async (): Promise<Effect[]> => {
    const item = await readItem(context, `${aggregateType}Inbox`, itemKey('EFFECTS', aggregateId))
    return (item?.['effects'] ?? []) as Effect[]
  }
  return poll(context, patience, read, (effects) => missing(events, effects).length === 0)
}

export function missing(
  events: readonly CommittedEvent[],
  seen: readonly Pick<Arrival, 'eventId'>[],
): CommittedEvent[] {
  return events.filter((event) => !seen.some(({ eventId }) => eventId === event.eventId))
}

/** The position in `events` of each event that was seen. */
export function positions(
  events: readonly CommittedEvent[],
  seen: readonly Pick<Arrival, 'eventId'>[],
): number[] {
  return seen.map(({ eventId }) => events.findIndex((event) => event.eventId === eventId))
}

export function isAscending(numbers: readonly number[]): boolean {
  return numbers.every((number, index) => number >= (numbers[index - 1] ?? number))
}
