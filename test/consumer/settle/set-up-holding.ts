import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  ChangeMessageVisibilityBatchCommand,
  ChangeMessageVisibilityCommand,
  SendMessageCommand,
  type SQSClient,
} from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import type { AwsClientStub } from 'aws-sdk-client-mock'
import { vi } from 'vitest'
import type { KeyNames } from '../../../lib/environment.js'
import type { ConsumedDefinition } from '../../../lib/event/event-types.js'
import {
  type ConsumedEvent,
  type ConsumerHandler,
  createConsumer,
  defineConsumer,
  deliveryOf,
} from '../../../lib/index.js'
import { sqsEvent } from '../../../lib/testing/index.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { orderMoved, orderPaid } from '../../support/events.js'
import { START } from '../../support/fake-clock.js'
import { DAY, paid, stubHoldVariables, stubInboxVariables } from '../set-up.js'

interface Queued {
  readonly body: string
  readonly sentAt: number
  visibleAt: number
  attempt: number
}

interface Deployment {
  /** Where aggregates start. @default - the consumer does not wait */
  readonly start?: 'first' | 'here'
  /** Whether it is too old to know the events' type, and so refuses them. */
  readonly isOutdated?: boolean
}

interface Table {
  readonly tableName: string
  readonly keys?: KeyNames
  readonly client: DynamoDBDocumentClient
}

const ORDERS = { first: 'fromFirst', here: 'fromHere' } as const

/** It evaluates no conditions, which one invocation at a time does not need. */
function memoryTable(): Table {
  const items = new Map<string, object>()
  const client = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
  type Item = { pk: string }
  type Input = { TransactItems?: { Put: { Item: Item } }[]; RequestItems?: { inbox: { Keys: Item[] } } }
  const send = async ({ input: { TransactItems = [], RequestItems } }: { input: Input }) => {
    for (const { Put } of TransactItems) items.set(Put.Item.pk, Put.Item)
    return { Responses: { inbox: RequestItems?.inbox.Keys.flatMap(({ pk }) => items.get(pk) ?? []) } }
  }
  return { tableName: 'inbox', client: Object.assign(client, { send }) }
}

/** A consumer behind a queue that delivers one message at a time. Times are virtual seconds from the start. */
export function setUpHolding(sqs: AwsClientStub<SQSClient>, table: Table = memoryTable()) {
  stubInboxVariables(table)
  stubHoldVariables(DAY + 6360, 10)
  vi.stubEnv('OUTBOX_CONSUMER_MAX_RECEIVE_COUNT', '1000')
  const messages = new Map<string, Queued>()
  const state = {
    now: 0,
    deliveries: 0,
    /** Such as `a2 next`. */
    handled: [] as string[],
    runs: [] as { readonly name: string; readonly at: number; readonly isLastTry?: boolean }[],
    deadReasons: [] as string[],
    /** Throws to make a run fail. */
    before: (_name: string): void => undefined,
  }
  const hide = ({ ReceiptHandle = '', VisibilityTimeout = 0 }): object =>
    Object.assign(messages.get(ReceiptHandle) ?? {}, { visibleAt: state.now + VisibilityTimeout })
  sqs.on(ChangeMessageVisibilityCommand).callsFake(hide)
  sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(({ Entries }) => hide(Entries[0]))
  sqs
    .on(SendMessageCommand)
    .callsFake((sent) => state.deadReasons.push(sent.MessageAttributes.reason.StringValue))

  const clock = { now: () => START + state.now * 1000, sleep: async () => undefined }
  const handle = (event: ConsumedEvent, _tx: unknown): void => {
    const name = `${event.aggregateId}${event.aggregateVersion}`
    state.runs.push({ name, at: state.now, isLastTry: deliveryOf(event).isLastTry })
    state.before(name)
    state.handled.push(`${name} ${event.order}`)
  }
  let handler: ConsumerHandler

  async function deliver(messageId: string, message: Queued): Promise<void> {
    state.now = message.visibleAt
    state.deliveries += 1
    message.attempt += 1
    message.visibleAt += 60
    const sentAt = new Date(START + message.sentAt * 1000)
    const [record] = sqsEvent([message.body], { attempt: message.attempt, sentAt }).Records
    const batch = { Records: [{ ...record, messageId, receiptHandle: messageId }] }
    const { batchItemFailures } = await handler(batch, { getRemainingTimeInMillis: () => 10_000 })
    if (batchItemFailures.length === 0) messages.delete(messageId)
  }

  return Object.assign(state, {
    clock,
    deploy({ start, isOutdated }: Deployment): void {
      const event: ConsumedDefinition = isOutdated ? orderMoved : orderPaid
      const order = start === undefined ? 'report' : ORDERS[start]
      const ledger = defineConsumer('ledger', { events: [event], effects: 'transaction', order })
      handler = createConsumer(
        ledger,
        { [event.type]: handle },
        { client: table.client, clock, random: seededRandom(1), onUnknown: 'fail' },
      )
    },
    /** Sends events such as `a2`: version 2 of aggregate `a`. */
    send(...names: string[]): void {
      for (const name of names) {
        const body = JSON.stringify(paid(name.charAt(0), Number(name.slice(1))))
        messages.set(name, { body, sentAt: state.now, visibleAt: state.now, attempt: 0 })
      }
    },
    async advance(seconds: number): Promise<void> {
      const end = state.now + seconds
      for (;;) {
        const next = [...messages].sort(([, a], [, b]) => a.visibleAt - b.visibleAt)[0]
        if (next === undefined || next[1].visibleAt > end) break
        await deliver(...next)
      }
      state.now = end
    },
    waiting: () => messages.size,
  })
}
