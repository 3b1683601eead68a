import { DeleteObjectCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  type Message,
  ReceiveMessageCommand,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { onTestFinished } from 'vitest'
import { keptKey, keptLetter, keptText } from '../../../../../lib/dead-letter/kept-letter.js'
import { FakeClock, START } from '../../../../../test/support/fake-clock.js'
import { dropLetters, droppedPrinter } from '../../../../commands/drop/drop-letters.js'
import type { DropOptions } from '../../../../commands/drop/options.js'
import { runChange } from '../../../../commands/frame.js'
import type { RedriveOptions } from '../../../../commands/redrive/options.js'
import { redriveLetters } from '../../../../commands/redrive/redrive-letters.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { DeadLetters } from '../../../../commands/shared/consumers/dead-letters.js'
import { lettersPrinter } from '../../../../commands/shared/consumers/report.js'
import type { Consumer } from '../../../../commands/shared/deployment/consumer.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'

/** The event `a2` is the second of the group `a`. Later ones have earlier times, so only the sequence gives the order. */
export function dead(eventId: string, { age = 0, MessageId = `m-${eventId}`, more = {} } = {}): Message {
  const place = Number(eventId.slice(1))
  const metadata = { eventId, occurredAt: new Date(START - age).toISOString(), ...more }
  return {
    MessageId,
    ReceiptHandle: MessageId,
    Body: JSON.stringify({ metadata }),
    Attributes: {
      SentTimestamp: String(START - place),
      MessageGroupId: eventId[0],
      SequenceNumber: String(place),
    },
    MessageAttributes: {
      reason: { DataType: 'String', StringValue: 'Timeout' },
      diedAt: { DataType: 'String', StringValue: new Date(START).toISOString() },
    },
  }
}

/** Like `dead`, with the ID's number as the aggregate version. */
export const versioned = (eventId: string, age = 100 - Number(eventId.slice(1))) =>
  dead(eventId, {
    age,
    more: {
      aggregateType: 'Order',
      aggregateId: eventId[0],
      aggregateVersion: Number(eventId.slice(1)),
      eventIndex: 0,
      eventCount: 1,
    },
  })

const outbox = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'ttl',
  environment: { OUTBOX_SOURCE: 'shop' },
}

/** S3 may return fewer keys than its 1,000. */
const PAGE = 50

function idOf(body = ''): string {
  const outer = JSON.parse(body)
  return (outer.detail ?? outer).metadata.eventId
}

/** Mocks a consumer whose dead letters are in its queue (`queued`) and its bucket (`kept`). */
export function setUpDeadLetters(
  queued: Message[],
  kept: Message[] = [],
  settings: Partial<Consumer> = {},
  reading: { maxRead?: number; eventBusArn?: string } = {},
) {
  const consumer: Consumer = {
    name: 'Mail',
    queueUrl: 'live',
    deadLetterQueueUrl: 'dead',
    isFifo: true,
    mappingState: 'Enabled',
    bucket: 'bucket',
    giveUpSeconds: 86_400,
    ...settings,
  }
  const clients = { ...awsClients({ region: 'us-east-1' }), caller: async () => 'arn:me' }
  const clock = new FakeClock()
  const [sqs, s3] = [mockClient(clients.sqs), mockClient(S3Client)]
  onTestFinished(() => {
    s3.restore()
    clients.close()
  })
  const hidden = new Set<Message>()
  const objects = new Map<string, string>()
  const keep = (message: Message) => objects.set(keptKey(keptLetter(message)), keptText(keptLetter(message)))
  kept.forEach(keep)
  const sent: string[] = []
  const notes: string[] = []
  const hooks = {
    onSend: (_id: string): unknown => undefined,
    onReceive: (): unknown => undefined,
    canDelete: true,
  }
  const byHandle = (handle: string) => queued.find(({ ReceiptHandle }) => ReceiptHandle === handle) as Message
  sqs.on(ReceiveMessageCommand, { QueueUrl: 'dead' }).callsFake(() => {
    hooks.onReceive()
    const busy = [...hidden].map(({ Attributes }) => Attributes?.MessageGroupId)
    const Messages = queued
      .filter(
        (one) => !hidden.has(one) && !(consumer.isFifo && busy.includes(one.Attributes?.MessageGroupId)),
      )
      .slice(0, 10)
    for (const message of Messages) hidden.add(message)
    return { Messages }
  })
  sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(({ Entries }) => {
    for (const { ReceiptHandle } of Entries) hidden.delete(byHandle(ReceiptHandle))
    return {}
  })
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => {
    if (!hooks.canDelete) return { Failed: Entries }
    for (const { ReceiptHandle } of Entries) {
      hidden.delete(byHandle(ReceiptHandle))
      queued.splice(queued.indexOf(byHandle(ReceiptHandle)), 1)
    }
    return { Successful: Entries }
  })
  let stale = { waiting: 0, inFlight: 0, until: 0 }
  /** Makes SQS report these counts for a minute. */
  const lagCount = (waiting: number, inFlight = 0) => {
    stale = { waiting, inFlight, until: clock.now() + 60_000 }
  }
  sqs.on(GetQueueAttributesCommand).callsFake(() => {
    const { waiting, inFlight } =
      clock.now() < stale.until ? stale : { waiting: queued.length - hidden.size, inFlight: hidden.size }
    return {
      Attributes: { ApproximateNumberOfMessages: waiting, ApproximateNumberOfMessagesNotVisible: inFlight },
    }
  })
  sqs.on(SendMessageCommand, { QueueUrl: 'live' }).callsFake(async ({ MessageBody }) => {
    await hooks.onSend(idOf(MessageBody))
    sent.push(idOf(MessageBody))
    return {}
  })
  s3.on(ListObjectsV2Command).callsFake(({ ContinuationToken = '' }) => {
    const keys = [...objects.keys()].sort().filter((key) => key > ContinuationToken)
    const page = keys.slice(0, PAGE)
    return {
      Contents: page.map((Key) => ({ Key })),
      NextContinuationToken: keys.length > PAGE ? page.at(-1) : undefined,
    }
  })
  s3.on(GetObjectCommand).callsFake(({ Key }) => ({
    Body: { transformToByteArray: async () => Buffer.from(objects.get(Key) ?? '') },
  }))
  s3.on(DeleteObjectCommand).callsFake(({ Key }) => objects.delete(Key))
  const source = new DeadLetters(clients, consumer, reading, clock)
  const redrive = async (
    ids: string[] = [],
    options: Partial<RedriveOptions> = {},
    ask?: () => Promise<string>,
  ) => {
    const lines: string[] = []
    const terminal = {
      out: (line: string) => void lines.push(line),
      error: (line: string) => void notes.push(line),
      ask,
    }
    const yes = ask === undefined ? true : undefined
    const flags: RedriveOptions = { rate: 1_000, yes, ...options }
    const code = await runChange(
      redriveLetters(source, outbox, ids, flags),
      lettersPrinter('redriven', flags),
      flags,
      terminal,
    )
    return { code, out: lines.join('\n') }
  }
  const table = mockClient(clients.documents).resolves({})
  const runDrop = async (ids: string[], flags: DropOptions, ask?: (question: string) => Promise<string>) => {
    const lines: string[] = []
    const terminal = {
      out: (line: string) => void lines.push(line),
      error: (line: string) => void notes.push(line),
      ask,
    }
    const code = await runChange(
      dropLetters(source, createDeployment(source.clients, outbox), ids, flags),
      droppedPrinter({}),
      flags,
      terminal,
    )
    return { code, out: lines.join('\n'), records: table.commandCalls(PutCommand).length }
  }
  const drop = (ask?: (question: string) => Promise<string>, dryRun?: true) =>
    runDrop([], { all: true, dryRun }, ask)
  const stillDead = () => [
    ...[...objects.values()].map((text) => idOf(JSON.parse(text).body)),
    ...queued.map(({ Body }) => idOf(Body)),
  ]
  return {
    source,
    outbox,
    redrive,
    drop,
    runDrop,
    sent,
    notes,
    stillDead,
    hooks,
    lagCount,
    hidden,
    queued,
    objects,
    keep,
    clock,
    sqs,
    s3,
    table,
  }
}

export const group = (count: number) => Array.from({ length: count }, (_, index) => `a${index + 1}`)
